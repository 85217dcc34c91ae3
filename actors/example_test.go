package actors_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"troupe/actors"
	"troupe/actors/config"
	"troupe/wire"
	"troupe/wire/client"
)

func ExampleStart() {
	dir, err := os.MkdirTemp("", "troupe")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	cfg, _, err := config.Parse(strings.NewReader("clientPortAddress=127.0.0.1\nclientPort=2181\nadmin.enableServer=false\ndataDir="+dir), "zoo.cfg")
	if err != nil {
		log.Fatal(err)
	}
	cfg.ClientPort = 0 // any free port

	server, err := actors.Start(&cfg, actors.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer server.Stop()
	select {
	case <-server.Serving():
	case <-server.Done():
		log.Fatal(server.Err())
	}

	ctx := context.Background()
	conn, err := client.Dial(ctx, client.Options{Servers: []string{server.Addr().String()}})
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close(ctx)
	path, err := conn.Create(ctx, "/hello", []byte("world"), wire.OpenACL, wire.ModePersistent)
	fmt.Println(path, err)
	// Output: /hello <nil>
}
