package protoactor

import (
	"reflect"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
)

// StartRemote starts Proto.Actor's remote without a listener, and returns its receiving side, to which the caller passes
// the streams that it accepts. It must be called before any actor is spawned.
func StartRemote(system *actor.ActorSystem, c *remote.Config) (service remote.RemotingServer, err error) {
	withInlineEndpoints(system.Root, func() { service, err = startRemote(system, c) })
	return service, err
}

// withInlineEndpoints calls start, which must start Proto.Actor's remote, and changes the props that the remote builds for
// its endpoint actors. They run on this package's dispatcher, and an idle endpoint writer handles a message on the
// sender's goroutine. The writer's stream must therefore never block in SendMsg.
func withInlineEndpoints(root *actor.RootContext, start func()) {
	configure := func(options ...actor.PropsOption) actor.SpawnMiddleware {
		return func(next actor.SpawnFunc) actor.SpawnFunc {
			return func(s *actor.ActorSystem, id string, p *actor.Props, parent actor.SpawnerContext) (*actor.PID, error) {
				return next(s, id, p.Configure(options...), parent)
			}
		}
	}
	endpoints := configure(actor.WithDispatcher(dispatcher), actor.WithMailbox(func() actor.Mailbox { return new(endpointMailbox) }))
	root.WithSpawnMiddleware(configure(actor.WithSpawnMiddleware(endpoints)))
	defer root.WithSpawnMiddleware()
	start()
}

// endpointMailbox is the mailbox of the remote's endpoint writers and watchers. The writer's own mailbox would cost two
// goroutine wake-ups per message: one to run it, and one because it yields after each batch.
type endpointMailbox struct{ mailbox }

// RegisterHandlers implements actor.Mailbox.
func (m *endpointMailbox) RegisterHandlers(invoker actor.MessageInvoker, _ actor.Dispatcher) {
	// The type is unexported. TestAssumption_RemoteWritesOnTheSendersGoroutine fails if it is renamed.
	if c, ok := invoker.(actor.Context); ok && reflect.TypeOf(c.Actor()).String() == "*remote.endpointWriter" {
		m.inline = true
		invoker = batchingInvoker{invoker}
	}
	m.mailbox.RegisterHandlers(invoker, dispatcher)
	m.testControl = nil // the remote's actors are not the server's: a test neither halts nor counts them
}

// batchingInvoker passes each message to the endpoint writer as a batch of one, since the writer accepts only batches.
type batchingInvoker struct{ actor.MessageInvoker }

// InvokeUserMessage implements actor.MessageInvoker.
func (i batchingInvoker) InvokeUserMessage(message any) {
	i.MessageInvoker.InvokeUserMessage([]any{message})
}
