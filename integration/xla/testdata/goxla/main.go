// Goxla runs StableHLO modules through go-xla's PJRT binding, for TestGoXLA. Its argument is the plugin's path. It reads
// a list of programs as JSON, and writes the bytes of the results by program and call.
package main

import (
	"encoding/json"
	"log"
	"os"

	"github.com/gomlx/compute/dtypes"
	"github.com/gomlx/go-xla/pjrt"
)

type program struct {
	Module string
	Calls  [][]array // the arguments of each
}

type array struct {
	Type  string
	Shape []int
	Bytes []byte // row-major
}

var types = map[string]dtypes.DType{
	"bool": dtypes.Bool,
	"i32":  dtypes.Int32,
	"i64":  dtypes.Int64,
	"u32":  dtypes.Uint32,
	"u64":  dtypes.Uint64,
	"f32":  dtypes.Float32,
	"f64":  dtypes.Float64,
}

func main() {
	var programs []program
	check(json.NewDecoder(os.Stdin).Decode(&programs))
	client := must(must(pjrt.GetPlugin(os.Args[1])).NewClient(nil))
	results := make([][][][]byte, len(programs))
	for i, p := range programs {
		x := must(client.Compile().WithStableHLO([]byte(p.Module)).Done())
		for _, arguments := range p.Calls {
			results[i] = append(results[i], call(client, x, arguments))
		}
	}
	check(json.NewEncoder(os.Stdout).Encode(results))
}

func call(client *pjrt.Client, x *pjrt.LoadedExecutable, arguments []array) (results [][]byte) {
	var in []*pjrt.Buffer
	for _, a := range arguments {
		in = append(in, must(client.BufferFromHost().FromRawData(a.Bytes, types[a.Type], a.Shape).Done()))
	}
	for _, out := range must(x.Execute(in...).DonateNone().Done()) {
		data := make([]byte, must(out.Size()))
		if len(data) > 0 {
			check(out.ToHost(data))
		}
		results = append(results, data)
	}
	return results
}

func must[T any](x T, err error) T {
	check(err)
	return x
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
