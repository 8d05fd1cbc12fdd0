// Package kernels implements MCMC transition kernels.
//
// This package is part of drey's implementation, and not meant for users.
//
// As in BlackJAX, a kernel is a set of pure functions of a state, a random key and the parameters that warmup adapts
// (see [Kernel]). It is written for one chain and traced once, together with the log density, into a compiled program
// (see [Spec]). A transition is a finite-state machine: Begin, then Tick until it reports done, then End. Chains can
// therefore run in SIMD lanes without waiting for each other, and can be suspended after any tick. Step size and mass
// matrix adaptation are in package adapt.
//
// # Kernels
//
// Hamiltonian Monte Carlo: [NUTS] (Hoffman & Gelman 2014; Betancourt 2017), [Halving] (NUTS with within-orbit step size
// adaptation, after WALNUTS), static [HMC] (Neal 2011), [ChEES], and the microcanonical samplers [MAMS] and [LAPS].
//
// One gradient per transition: [MALA] and [Barker].
//
// Gradient-free: [Slice] (Neal 2003), [Elliptical] slice sampling, and the ensemble samplers [AIES], [ESS] and [SA].
//
// Multimodal targets: parallel [Tempering], tempered sequential Monte Carlo ([SMC]) and [ModeJumps].
//
// Large data: delayed acceptance ([Surrogate], [Overrelaxed]) and HMC with energy conserving subsampling ([ECS]).
//
// Discrete parameters and composition: Metropolis-within-[Gibbs], [Discrete], [ExactConditional] and [MixedHMC].
//
// # Conventions
//
// Positions are unconstrained. Comments give the type and shape of a traced value as f[D] (a float vector with one
// element per dimension) or i32[] (an integer scalar).
//
// Momenta are stored whitened. With F·Fᵀ the inverse mass matrix, the whitened momentum u = Fᵀp is standard normal, the
// kinetic energy is ½|u|², the velocity is F·u, and the U-turn criterion of Betancourt (2017), appendix A.4.2, is a
// plain inner product: (M⁻¹p)·ρ = u·Σu.
//
// A checkpoint stores the fields of a state in order, so fields must not be reordered or removed.
package kernels
