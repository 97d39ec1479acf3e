package tester

import (
	"log"
	"time"
)

// The lab draws annotations on a timeline. Here they go to program.log.

func Annotate(tag, summary, details string)           { log.Println(tag, summary, details) }
func AnnotateContinuous(tag, summary, details string) { Annotate(tag, summary, details) }
func AnnotateContinuousEnd(tag string)                { Annotate(tag, "ends", "") }
func AnnotateInfo(summary, details string)            { Annotate("info", summary, details) }
func GetAnnotateTimestamp() int64                     { return time.Now().UnixNano() }

func AnnotateInterval(tag string, _ int64, summary, details string) {
	Annotate(tag, summary, details)
}
