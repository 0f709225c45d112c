// Package tester stands in for the course's package, and needs a module that cannot be downloaded.
package tester

import "example.invalid/charts"

const (
	COLOR_INFO string = "blue"
)

func Annotate(tag, title, details string) { charts.Draw(tag, title, details) }

func AnnotatePointColor(
	tag, title, details, color string,
) {
	charts.Draw(tag, title, details, color)
}

func GetAnnotateTimestamp() int64 { return charts.Now() }
