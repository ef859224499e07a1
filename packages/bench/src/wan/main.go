//go:build linux

// Wan carries IP packets between network namespaces, with delay, loss and a limited rate.
//
//	wan SITES
//
// It creates that many namespaces, and prints their paths as a JSON array. Then it reads commands
// as JSON from standard input, and answers each with the bytes that the links have delivered, as
// a matrix [from][to]. It exits when its input ends.
package main

import (
	"encoding/json"
	"io"
	"log"
	"os"
	"strconv"
)

// A command sets the link from one site to another. Without a shape, it changes nothing.
type command struct {
	From, To int
	Shape    *shape
}

func main() {
	log.SetFlags(0)
	count, err := strconv.Atoi(os.Args[len(os.Args)-1])
	if len(os.Args) != 2 || err != nil || count < 1 || count > 255 {
		log.Fatal("usage: wan SITES, a number from 1 to 255")
	}
	sites, paths := make([]site, count), make([]string, count)
	for index := range sites {
		sites[index] = openSite(index)
		paths[index] = sites[index].namespace
	}
	links := make([][]*link, count)
	for from := range sites {
		for _, to := range sites {
			links[from] = append(links[from], newLink(to.device))
		}
		go sites[from].route(links[from])
	}
	answer(paths)
	serve(links)
}

// serve applies commands until the input ends. An answer means that the command is in force.
func serve(links [][]*link) {
	input := json.NewDecoder(os.Stdin)
	input.DisallowUnknownFields()
	for {
		var next command
		err := input.Decode(&next)
		if err == io.EOF {
			return
		}
		must("read a command", err)
		if min(next.From, next.To) < 0 || max(next.From, next.To) >= len(links) {
			log.Fatalf("there is no link from %d to %d", next.From, next.To)
		}
		if next.Shape != nil {
			links[next.From][next.To].set(*next.Shape)
		}
		bytes := make([][]int64, len(links))
		for from := range links {
			for _, each := range links[from] {
				bytes[from] = append(bytes[from], each.delivered())
			}
		}
		answer(bytes)
	}
}

func answer(value any) {
	must("answer", json.NewEncoder(os.Stdout).Encode(value))
}

func must(what string, err error) {
	if err != nil {
		log.Fatalf("cannot %s: %v", what, err)
	}
}
