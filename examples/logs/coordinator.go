// The coordinator of Payments.tla. It prints its port, waits for two banks, and logs to stderr with slog.
//
// The variable BUG plants a bug: "ignores-no" or "decides-early".
package main

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"os"
)

type message struct {
	Type   string `json:"type"`
	From   string `json:"from"`
	Round  int    `json:"round"`
	Amount int    `json:"amount"`
	Yes    bool   `json:"yes"`
}

func main() {
	slog.SetDefault(slog.New(slog.NewJSONHandler(os.Stderr, nil)))
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	slog.Info("listening", "address", listener.Addr().String())
	fmt.Println(listener.Addr().(*net.TCPAddr).Port)

	var banks []net.Conn
	votes := make(chan message)
	for range 2 {
		bank, err := listener.Accept()
		check(err)
		banks = append(banks, bank)
		go receive(bank, votes)
	}

	for round := 1; round <= 40; round++ {
		pay(banks, votes, round, round*37%90-30)
	}
}

func pay(banks []net.Conn, votes <-chan message, round, amount int) {
	slog.Info("propose", "round", round, "amount", amount)
	broadcast(banks, message{Type: "prepare", Round: round, Amount: amount})

	outcome := "commit"
	for index := range banks {
		vote := <-votes
		if os.Getenv("BUG") == "decides-early" && round == 20 && index > 0 {
			break
		}
		slog.Info("count", slog.Group("m", "from", vote.From, "round", vote.Round, "yes", vote.Yes))
		if !vote.Yes && os.Getenv("BUG") != "ignores-no" {
			outcome = "abort"
		}
	}

	slog.Info("decide", "outcome", outcome)
	broadcast(banks, message{Type: outcome, Round: round, Amount: amount})
}

func receive(bank net.Conn, votes chan<- message) {
	decoder := json.NewDecoder(bank)
	var vote message
	for decoder.Decode(&vote) == nil {
		votes <- vote
	}
}

func broadcast(banks []net.Conn, m message) {
	for _, bank := range banks {
		check(json.NewEncoder(bank).Encode(m))
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
