// Your node. The library answers init; synod/node.go lists what else it can do.
package main

import "synod/node"

func main() {
	n := node.New()
	n.Run()
}
