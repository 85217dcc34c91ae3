package link

import (
	"bytes"
	"testing"

	"troupe/cluster/silence"
	"troupe/wire/peermsg"
)

// The wanted bytes are those of released servers, and never change.
func TestGolden_FramesAndPacketsKeepTheirBytes(t *testing.T) {
	const nonceAndSequence = "\x00\x00\x00\x00\x00\x00\x00\x07\x00\x00\x00\x00\x00\x00\x00\x09"
	copies := &bypass{unconfirmed: []urgentMessage{{frame: 9, message: []byte("m")}}}
	for name, c := range map[string]struct {
		got  []byte
		want string
	}{
		"preface":           {[]byte(tcpPreface), "P\x00troupe peer packets 1\n"},
		"recipient":         {[]byte(logicalAddress(3) + "/" + receiverID), "server-3/quorum"},
		"hello":             {packHello(new(peermsg.Hello))[:1], "\x01"},
		"messages":          {encodeFrameHeader(kindMessages, 7, 9), "\x02" + nonceAndSequence},
		"fragment":          {encodeFrameHeader(kindFragment, 7, 9), "\x03" + nonceAndSequence},
		"last fragment":     {encodeFrameHeader(kindLastFragment, 7, 9), "\x04" + nonceAndSequence},
		"heartbeat":         {encodeFrameHeader(kindHeartbeat, 7, 9), "\x05" + nonceAndSequence},
		"goodbye":           {encodeFrameHeader(kindGoodbye, 7, 9), "\x06" + nonceAndSequence},
		"announcement":      {encodeFrameHeader(kindAnnouncement, 7, 9), "\x07" + nonceAndSequence},
		"chunk packet":      {appendPacketHeader(nil, packetChunk, 258), "\x07\x00\x01\x02"},
		"heartbeat payload": {appendHeartbeat(nil, silence.Heartbeat{Received: 300, SilentMillis: 5, WantsReply: true}), "\xac\x02\x05\x01"},
		"message packet":    {appendPacketHeader(nil, packetMessage, 258), "\x01\x00\x01\x02"},
		"status packet":     {appendPacketHeader(nil, packetStatus, 1), "\x02\x00\x00\x01"},
		"merge packet":      {appendPacketHeader(nil, packetMerge, 0), "\x03\x00\x00\x00"},
		"merge ack packet":  {appendPacketHeader(nil, packetMergeAck, 0), "\x04\x00\x00\x00"},
		"received packet":   {appendPacketHeader(nil, packetReceived, 8), "\x05\x00\x00\x08"},
		"resume packet":     {fixed(resumePacket{packetResume, resumeRequest{Server: 7, Nonce: 9, Attempt: 7, Received: 9}}), "\x06" + nonceAndSequence + nonceAndSequence},
		"resume answer":     {fixed(resumeAnswer{IsAccepted: true, Received: 7, ResendsFrom: 9}), "\x01" + nonceAndSequence},
		"bypass copy":       {new(peerConn).takeCopies(copies), "\x01\x00\x00\x09\x00\x00\x00\x00\x00\x00\x00\x09m"},
		"side purposes": {[]byte(peermsg.PurposeBypass + " " + peermsg.PurposeProbeRequest + " " + peermsg.PurposeProbe),
			"bypass probe-request probe"},
	} {
		if string(c.got) != c.want {
			t.Errorf("%s: got %q, want %q", name, c.got, c.want)
		}
	}
}

func fixed(message any) []byte {
	var b bytes.Buffer
	writeFixed(&b, message)
	return b.Bytes()
}
