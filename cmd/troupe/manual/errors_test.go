package manual

import (
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"

	"troupe/wire"
)

// The names are those of ZooKeeper 3.8's KeeperException and ClientCnxn, kazoo 2.9 and go-zookeeper 1.0.4.
const (
	javaErrors = `APIErrorException AuthFailedException BadArgumentsException BadVersionException ConnectionLossException DataInconsistencyException
		EphemeralOnLocalSessionException InvalidACLException InvalidCallbackException MarshallingErrorException NewConfigNoQuorum NoAuthException
		NoChildrenForEphemeralsException NoNodeException NoWatcherException NodeExistsException NotEmptyException NotReadOnlyException
		OperationTimeoutException QuotaExceededException ReconfigDisabledException ReconfigInProgress RequestTimeoutException
		RuntimeInconsistencyException SessionClosedRequireAuthException SessionExpiredException SessionMovedException SystemErrorException
		ThrottledOpException UnimplementedException UnknownSessionException SESSIONCLOSEDREQUIRESASLAUTH NOAUTH EndOfStreamException
		RWServerFoundException SessionTimeoutException`
	kazooErrors = `CancelledError ConfigurationError ZookeeperStoppedError ConnectionDropped LockTimeout WriterNotClosedException SASLException
		RolledBackError SystemZookeeperError RuntimeInconsistency DataInconsistency ConnectionLoss MarshallingError UnimplementedError
		OperationTimeoutError BadArgumentsError NewConfigNoQuorumError ReconfigInProcessError APIError NoNodeError NoAuthError BadVersionError
		NoChildrenForEphemeralsError NodeExistsError NotEmptyError SessionExpiredError InvalidCallbackError InvalidACLError AuthFailedError
		SessionMovedError NotReadOnlyCallError ConnectionClosedError KazooTimeoutError ForceRetryError RetryFailedError QuotaExceededError`
)

func TestFindError_KnowsEveryNameOfTheClientLibraries(t *testing.T) {
	names := strings.Fields(javaErrors + " " + kazooErrors)
	for code := wire.ErrorCode(-1); code > -1000; code-- {
		if text := code.Error(); !strings.HasPrefix(text, "error -") && code != wire.OutOfMemory && code != wire.SessionClosedSasl {
			names = append(names, "KeeperErrorCode = "+text)
		}
	}
	for _, name := range names {
		if e, found := FindError(name); !found || len(e.Explanation) < 40 {
			t.Errorf("FindError(%q) = %+v, %t; want an explanation", name, e, found)
		}
	}
	for name, err := range map[string]error{
		"ErrNoServer": zk.ErrNoServer, "ErrInvalidPath": zk.ErrInvalidPath, "ErrConnectionClosed": zk.ErrConnectionClosed, "ErrUnknown": zk.ErrUnknown,
		"ErrAPIError": zk.ErrAPIError, "ErrNoNode": zk.ErrNoNode, "ErrNoAuth": zk.ErrNoAuth, "ErrBadVersion": zk.ErrBadVersion,
		"ErrNoChildrenForEphemerals": zk.ErrNoChildrenForEphemerals, "ErrNodeExists": zk.ErrNodeExists, "ErrNotEmpty": zk.ErrNotEmpty,
		"ErrSessionExpired": zk.ErrSessionExpired, "ErrInvalidACL": zk.ErrInvalidACL, "ErrInvalidFlags": zk.ErrInvalidFlags, "ErrAuthFailed": zk.ErrAuthFailed,
		"ErrClosing": zk.ErrClosing, "ErrNothing": zk.ErrNothing, "ErrSessionMoved": zk.ErrSessionMoved, "ErrReconfigDisabled": zk.ErrReconfigDisabled,
		"ErrBadArguments": zk.ErrBadArguments, "ErrDeadlock": zk.ErrDeadlock, "ErrNotLocked": zk.ErrNotLocked, "ErrShortBuffer": zk.ErrShortBuffer,
		"ErrUnhandledFieldType": zk.ErrUnhandledFieldType, "ErrPtrExpected": zk.ErrPtrExpected,
	} {
		byName, found := FindError("zk." + name)
		if byMessage, _ := FindError(err.Error()); !found || byName != byMessage {
			t.Errorf("%s finds %q, and %q finds %q; want the same error", name, byName.Name, err, byMessage.Name)
		}
	}
}

func TestFindError_ReadsAPastedMessage(t *testing.T) {
	for text, want := range map[string]string{
		"KeeperErrorCode = NoAuth": "NoAuth",
		"org.apache.zookeeper.KeeperException$NoAuthException: KeeperErrorCode = NoAuth for /nonode/xyzzy": "NoAuth",
		"KeeperErrorCode = Directory not empty for /a":                                                     "NotEmpty",
		"kazoo.exceptions.NodeExistsError":                                                                 "NodeExists",
		"unknown error: -125":                                                                              "QuotaExceeded",
		"unknown error: -12":                                                                               "UnknownSession",
		"rolling restart":                                                                                  "",
		"":                                                                                                 "",
	} {
		if e, _ := FindError(text); e.Name != want {
			t.Errorf("FindError(%q) = %q, want %q", text, e.Name, want)
		}
	}
}
