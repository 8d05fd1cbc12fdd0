package lower

import "github.com/drey-sampler/drey/pkg/tensor"

const jointSumsName = "drey.joint_sums"

// JointSums returns the sums along an axis of arrays of one shape. It is a call that package stablehlo prints as one
// reduction. XLA then computes what the arrays have in common inside its kernel, and does not store it for several kernels
// to read. Package simplify undoes it.
func JointSums(axis int, arrays []tensor.Value) []tensor.Value {
	return tensor.CallN(jointSumsName, nil, arrays, func(arrays []tensor.Value) (sums []tensor.Value) {
		for _, x := range arrays {
			sums = append(sums, x.Sum(axis))
		}
		return sums
	})
}

// AxisOfJointSums returns the axis of a call of JointSums, and false for any other instruction.
func AxisOfJointSums(n *tensor.Node) (int, bool) {
	if n.Op != tensor.OpCall || n.Attr.Name != jointSumsName {
		return 0, false
	}
	return n.Regions[0].Nodes[0].Attr.Axis, true
}
