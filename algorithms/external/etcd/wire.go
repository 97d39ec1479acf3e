// Reads events and writes answers. This file knows nothing of Raft.

package main

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"strings"
	"syscall"
	"unsafe"
)

// A pipe is a file descriptor that blocks without telling Go's scheduler. An os.File would wake the
// runtime's monitor thread for every event.
type pipe uintptr

func (p pipe) transfer(call uintptr, data []byte) (int, error) {
	for {
		n, _, err := syscall.RawSyscall(call, uintptr(p), uintptr(unsafe.Pointer(&data[0])),
			uintptr(len(data)))
		if err == 0 && n > 0 {
			return int(n), nil
		} else if err != syscall.EINTR {
			return 0, io.EOF
		}
	}
}

func (p pipe) Read(data []byte) (int, error) { return p.transfer(syscall.SYS_READ, data) }

func (p pipe) Write(data []byte) (done int, err error) {
	for n := 0; done < len(data) && err == nil; done += n {
		n, err = p.transfer(syscall.SYS_WRITE, data[done:])
	}
	return done, err
}

// json is the rest of an event's line, from the start of a value on. Ballast writes valid JSON
// without spaces, so a value can be read in place. An absent value is empty and reads as zero.
type json string

// skip returns the text after the value and its separator, or nothing after the last value.
func (j json) skip() json {
	for i, depth := 0, 0; depth >= 0; i++ {
		switch j[i] {
		case '"':
			for i++; j[i] != '"'; i++ {
				if j[i] == '\\' {
					i++
				}
			}
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		case ',':
			if depth == 0 {
				return j[i+1:]
			}
		}
	}
	return ""
}

// first returns the first element of a list, or the first member of an object.
func (j json) first() json {
	if j == "" || j[1] == ']' || j[1] == '}' {
		return ""
	}
	return j[1:]
}

func (j json) get(key string) json {
	for member := j.first(); member != ""; member = member.skip() {
		if member.text() == key {
			return member[len(key)+len(`"":`):]
		}
	}
	return ""
}

// text reads a string without escapes.
func (j json) text() string {
	if j == "" {
		return ""
	}
	return string(j[1 : 1+strings.IndexByte(string(j[1:]), '"')])
}

// literal returns a number or a boolean as it is written.
func (j json) literal() string {
	end := 0
	for end < len(j) && j[end] != ',' && j[end] != '}' && j[end] != ']' {
		end++
	}
	return string(j[:end])
}

func (j json) number() uint64 {
	if j == "" {
		return 0
	}
	number, _ := strconv.ParseUint(j.literal(), 10, 64)
	return number
}

func (j json) isTrue() bool { return j.literal() == "true" }

func readList[T any](j json, read func(json) T) (list []T) {
	for element := j.first(); element != ""; element = element.skip() {
		list = append(list, read(element))
	}
	return list
}

func writeList[T any](list []T) string {
	texts := make([]string, len(list))
	for i, element := range list {
		texts[i] = fmt.Sprint(element)
	}
	return "[" + strings.Join(texts, ",") + "]"
}

// effects collects the effects of the answer to one event.
type effects struct{ bytes.Buffer }

func (e *effects) add(format string, arguments ...any) {
	if e.Len() > 0 {
		e.WriteByte(',')
	}
	fmt.Fprintf(e, format, arguments...)
}

func (e *effects) observe(format string, arguments ...any) {
	e.add(`{"do":"observe","fact":{`+format+`}}`, arguments...)
}

func (e *effects) reply(request, value string) {
	e.add(`{"do":"reply","request":%s,"value":%s}`, request, value)
}
