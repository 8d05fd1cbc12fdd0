package avx

import (
	"math"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// format is how elements lie in a vector, with the instructions that depend on it. Truth values are masks of the same size.
type format struct {
	float     tensor.DType
	size, per int // bytes of an element, elements of a vector

	add, sub, mul, div, min, max, sqrt native.Instruction
	round, compare, broadcast          native.Instruction
	loadOne, addOne                    native.Instruction // on the first element alone
	addInt, subInt, equal, greater     native.Instruction
}

// doubles are four elements of 64 bits, and words eight of 32 bits.
var (
	doubles = &format{
		float: tensor.F64, size: 8, per: 4,
		add: native.AddPD, sub: native.SubPD, mul: native.MulPD, div: native.DivPD, min: native.MinPD, max: native.MaxPD, sqrt: native.SqrtPD,
		round: native.RoundPD, compare: native.ComparePD, broadcast: native.BroadcastSD,
		loadOne: native.LoadSD, addOne: native.AddSD,
		addInt: native.AddQ, subInt: native.SubQ, equal: native.EqualQ, greater: native.GreaterQ,
	}
	words = &format{
		float: tensor.F32, size: 4, per: 8,
		add: vaddps, sub: vsubps, mul: vmulps, div: vdivps, min: vminps, max: vmaxps, sqrt: vsqrtps,
		round: vroundps, compare: vcmpps, broadcast: vbroadcastss,
		loadOne: vmovssLoad, addOne: vaddss,
		addInt: vpaddd, subInt: vpsubd, equal: vpcmpeqd, greater: vpcmpgtd,
	}
)

// formatOf returns the format of a float dtype.
func formatOf(d tensor.DType) *format {
	if d == tensor.F32 {
		return words
	}
	return doubles
}

// sign returns the sign bit of an element.
func (f *format) sign() uint64 { return 1 << (8*f.size - 1) }

// bitsOf returns the bits of a float.
func (f *format) bitsOf(x float64) uint64 { return tensor.EncodeFloat(f.float, x) }

// repeated returns 64 bits in which every element has the given bits.
func (f *format) repeated(bits uint64) uint64 {
	if f == words {
		return bits&math.MaxUint32 | bits<<32
	}
	return bits
}

// storeOne stores the first element of x.
func (m *machine) storeOne(f *format, to native.Operand, x native.Reg) {
	if f == words {
		m.V(vmovssStore, x, 0, to)
		return
	}
	m.StoreFirst(to, x, 1)
}

// The prefixes and opcode maps of Intel's manual.
const (
	noPrefix, prefix66, prefixF3 = 0, 1, 2
	map0F, map0F38, map0F3A      = 1, 2, 3
)

// Instructions that package native has no name for, by their mnemonics.
var (
	vmovupsLoad  = native.VEX(noPrefix, map0F, 0x10)
	vmovupsStore = native.VEX(noPrefix, map0F, 0x11)
	vmovssLoad   = native.VEX(prefixF3, map0F, 0x10).Half()
	vmovssStore  = native.VEX(prefixF3, map0F, 0x11).Half()
	vmovshdup    = native.VEX(prefixF3, map0F, 0x16).Half()
	vmovmskps    = native.VEX(noPrefix, map0F, 0x50).Half()
	vinsertps    = native.VEX(prefix66, map0F3A, 0x21).Half()
	vextractps   = native.VEX(prefix66, map0F3A, 0x17).Half()
	vbroadcastss = native.VEX(prefix66, map0F38, 0x18)
	vpbroadcastb = native.VEX(prefix66, map0F38, 0x78)
	vpmovzxbd    = native.VEX(prefix66, map0F38, 0x31)
	vblendps     = native.VEX(prefix66, map0F3A, 0x0c)
	vblendvps    = native.VEX(prefix66, map0F3A, 0x4a)

	vsqrtps  = native.VEX(noPrefix, map0F, 0x51)
	vaddps   = native.VEX(noPrefix, map0F, 0x58)
	vaddss   = native.VEX(prefixF3, map0F, 0x58).Half()
	vmulps   = native.VEX(noPrefix, map0F, 0x59)
	vsubps   = native.VEX(noPrefix, map0F, 0x5c)
	vminps   = native.VEX(noPrefix, map0F, 0x5d)
	vdivps   = native.VEX(noPrefix, map0F, 0x5e)
	vmaxps   = native.VEX(noPrefix, map0F, 0x5f)
	vcmpps   = native.VEX(noPrefix, map0F, 0xc2)
	vroundps = native.VEX(prefix66, map0F3A, 0x08)

	vpaddd   = native.VEX(prefix66, map0F, 0xfe)
	vpsubd   = native.VEX(prefix66, map0F, 0xfa)
	vpmulld  = native.VEX(prefix66, map0F38, 0x40)
	vpabsd   = native.VEX(prefix66, map0F38, 0x1e)
	vpminsd  = native.VEX(prefix66, map0F38, 0x39)
	vpminud  = native.VEX(prefix66, map0F38, 0x3b)
	vpmaxsd  = native.VEX(prefix66, map0F38, 0x3d)
	vpmaxud  = native.VEX(prefix66, map0F38, 0x3f)
	vpcmpeqb = native.VEX(prefix66, map0F, 0x74)
	vpcmpeqd = native.VEX(prefix66, map0F, 0x76)
	vpcmpgtd = native.VEX(prefix66, map0F, 0x66)
	vpshiftd = native.VEX(prefix66, map0F, 0x72) // vpslld, vpsrld or vpsrad, by the field of the result

	vcvtpd2ps  = native.VEX(prefix66, map0F, 0x5a)
	vcvtps2pd  = native.VEX(noPrefix, map0F, 0x5a)
	vcvtdq2ps  = native.VEX(noPrefix, map0F, 0x5b)
	vcvttps2dq = native.VEX(prefixF3, map0F, 0x5b)
	vcvtdq2pd  = native.VEX(prefixF3, map0F, 0xe6)
	vcvttpd2dq = native.VEX(prefix66, map0F, 0xe6)
)
