// Evaluates CEL as Flux does: without type checks, and with the top-level fields of an object as variables.
// It reads a JSON list of expressions and objects, and prints true, false or error for each.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"

	"github.com/google/cel-go/cel"
)

func main() {
	var questions []struct {
		Expression string
		Object     map[string]any
	}
	check(json.NewDecoder(os.Stdin).Decode(&questions))
	env, err := cel.NewEnv()
	check(err)
	for _, question := range questions {
		parsed, issues := env.Parse(question.Expression)
		check(issues.Err())
		program, err := env.Program(parsed)
		check(err)
		if value, _, err := program.Eval(question.Object); err != nil {
			fmt.Println("error")
		} else {
			fmt.Println(value)
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
