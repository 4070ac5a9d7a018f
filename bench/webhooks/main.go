// SPDX-License-Identifier: Apache-2.0

// Webhooks provides the HTTPS receivers and the plain Go client for the part "https" of bench/run.
package main

import (
	"log"
	"os"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	log.SetFlags(0)
	log.SetPrefix("webhooks: ")
	commands := map[string]func([]string){"receive": receive, "send": send}
	if len(os.Args) < 2 || commands[os.Args[1]] == nil {
		log.Fatal("usage: webhooks receive|send [-help] [OPTION...]")
	}
	commands[os.Args[1]](os.Args[2:])
}
