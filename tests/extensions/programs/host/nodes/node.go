// Maelstrom's unique-ids. Each id holds the order of four goroutines, a random number and the time.
package main

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"time"
)

type message struct {
	Src  string         `json:"src"`
	Dest string         `json:"dest"`
	Body map[string]any `json:"body"`
}

func newID() []any {
	var lock sync.Mutex
	var done sync.WaitGroup
	order := ""
	for i := 0; i < 4; i++ {
		done.Add(1)
		go func(i int) {
			defer done.Done()
			time.Sleep(10 * time.Millisecond)
			lock.Lock()
			defer lock.Unlock()
			order += fmt.Sprint(i)
		}(i)
	}
	done.Wait()
	random := make([]byte, 8)
	rand.Read(random)
	return []any{order, fmt.Sprintf("%x", random), time.Now().UnixMilli()}
}

func main() {
	for in := json.NewDecoder(os.Stdin); ; {
		var m message
		if in.Decode(&m) != nil {
			return
		}
		go func() {
			body := map[string]any{"type": m.Body["type"].(string) + "_ok",
				"in_reply_to": m.Body["msg_id"], "id": newID()}
			json.NewEncoder(os.Stdout).Encode(message{m.Dest, m.Src, body})
		}()
	}
}
