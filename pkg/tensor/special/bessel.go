package special

import "github.com/drey-sampler/drey/pkg/tensor"

// Chebyshev series in the form of Cephes' i0.c and i1.c (Moshier 1989), with coefficients computed to 50 digits. The
// near series are for e^-x I₀(x) and e^-x I₁(x)/x on [0, 8], with argument x/4 - 1. The far series are for e^-x √x
// I₀(x) and e^-x √x I₁(x) above 8, with argument 16/x - 1. Terms below 2e-18 are omitted.
var besselI0Near = []float64{
	0.33839763720473803, -0.3046826723431984, 0.17162090152220877, -0.09490109704804764, 0.04930528423967071,
	-0.02373741480589947, 0.010546460394594998, -0.004324309995050576, 0.0016394756169413357, -0.0005763755745385824,
	0.00018850288509584165, -5.754195010082104e-05, 1.6448448070728896e-05, -4.4167383584587505e-06, 1.1173875391201037e-06,
	-2.670793853940612e-07, 6.046995022541919e-08, -1.300025009986248e-08, 2.6598237246823866e-09, -5.189795601635263e-10,
	9.675809035373237e-11, -1.726826291441556e-11, 2.95505266312964e-12, -4.856446783111929e-13, 7.676185498604936e-14,
	-1.1685332877993451e-14, 1.715391285555133e-15, -2.431279846547955e-16, 3.3307945188222384e-17, -4.4153416464793395e-18,
}

var besselI0Far = []float64{
	0.4022452055070544, 0.0033691164782556943, 6.889758346916825e-05, 2.8913705208347567e-06, 2.0489185894690638e-07,
	2.266668990498178e-08, 3.3962320257083865e-09, 4.94060238822497e-10, 1.1889147107846439e-11, -3.1499165279632416e-11,
	-1.3215811840447713e-11, -1.7941785315068062e-12, 7.180124451383666e-13, 3.8527783827421426e-13, 1.54008621752141e-14,
	-4.150569347287222e-14, -9.554846698828307e-15, 3.8116806693526224e-15, 1.7725601330565263e-15, -3.425485619677219e-16,
	-2.8276239805165836e-16, 3.461222867697461e-17, 4.46562142029676e-17, -4.830504485944182e-18, -7.233180487874754e-18,
}

var besselI1Near = []float64{
	0.12629359322181682, -0.17641651835783406, 0.1026436586898471, -0.05294598120809499, 0.024726449030626516,
	-0.010564084894626197, 0.004156422944312888, -0.0015135724506312532, 0.0005122859561685758, -0.00016176081582589674,
	4.781565107550054e-05, -1.3273163656039436e-05, 3.4702513081376785e-06, -8.568720264695455e-07, 2.0032947535521353e-07,
	-4.445059128796328e-08, 9.381537386495773e-09, -1.8872497517228294e-09, 3.625590281552117e-10, -6.663489723502027e-11,
	1.1736186298890901e-11, -1.9839743977649436e-12, 3.223793365945575e-13, -5.042185504727912e-14, 7.600684294735408e-15,
	-1.1055969477353862e-15, 1.5536319577362005e-16, -2.111421214358166e-17, 2.7779141127610464e-18, -3.541581772542136e-19,
}

var besselI1Far = []float64{
	0.38928811750914005, -0.009761097491361469, -0.00011058893876262371, -3.882564808877691e-06, -2.512236237870209e-07,
	-2.6314688468895196e-08, -3.835380385964237e-09, -5.589743462196584e-10, -1.8974958123505413e-11, 3.2526035830154884e-11,
	1.4125807436613782e-11, 2.0356285441470896e-12, -7.198551776245908e-13, -4.0835511110921974e-13, -2.1015418427726643e-14,
	4.272440016711951e-14, 1.0420276984128802e-14, -3.8144030724370075e-15, -1.8803547755107825e-15, 3.3082023109209285e-16,
	2.96262899764595e-16, -3.209525921993424e-17, -4.6503053684893586e-17, 4.414348323071708e-18, 7.517296310842105e-18,
}

// besselSplit is where one series ends and the other begins.
const besselSplit = 8

// BesselI0e returns e^-|x| I₀(x), the exponentially scaled modified Bessel function of order 0, accurate to about
// 1e-15.
func BesselI0e(x tensor.Value) tensor.Value {
	up := x.Ge(0.0) // not x.Abs(), which has no derivative at 0
	near, far, split := besselSeries(tensor.Select(up, x, x.Neg()), besselI0Near, besselI0Far)
	return tensor.Select(split, near, far)
}

// BesselI1e returns e^-|x| I₁(x), the exponentially scaled modified Bessel function of order 1, accurate to about
// 1e-15.
func BesselI1e(x tensor.Value) tensor.Value {
	up := x.Ge(0.0)
	a := tensor.Select(up, x, x.Neg())
	near, far, split := besselSeries(a, besselI1Near, besselI1Far)
	y := tensor.Select(split, near.Mul(tensor.Select(split, a, 0.0)), far)
	return tensor.Select(up, y, y.Neg())
}

// besselSeries evaluates both series at a ≥ 0, and reports whether the near series applies.
func besselSeries(a tensor.Value, near, far []float64) (n, f, isNear tensor.Value) {
	isNear = a.Le(float64(besselSplit))
	low, high := tensor.Select(isNear, a, float64(besselSplit)), tensor.Select(isNear, float64(besselSplit), a)
	return chebyshev(near, low.Mul(1.0/4).Sub(1.0)), chebyshev(far, tensor.Lift(16.0).Div(high).Sub(1.0)).Div(high.Sqrt()), isNear
}

// chebyshev returns c[0] + c[1] T₁(t) + c[2] T₂(t) + … by Clenshaw's recurrence.
func chebyshev(c []float64, t tensor.Value) tensor.Value {
	b1, b2 := tensor.ZerosLike(t), tensor.ZerosLike(t)
	for k := len(c) - 1; k > 0; k-- {
		b1, b2 = t.Add(t).Mul(b1).Sub(b2).Add(c[k]), b1
	}
	return t.Mul(b1).Sub(b2).Add(c[0])
}
