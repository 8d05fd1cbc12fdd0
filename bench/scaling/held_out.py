"""Posteriors that were chosen after the lockstep warmup had been tuned. Don't tune on them."""

FROM_POSTERIORDB = {
    "one-compartment": "one_comp_mm_elim_abs-one_comp_mm_elim_abs",
    "gauss-mix": "low_dim_gauss_mix-low_dim_gauss_mix",
    "hmm-drive": "bball_drive_event_0-hmm_drive_0",
    "ar-k": "arK-arK",
    "kidscore": "kidiq-kidscore_interaction",
    "surgical": "surgical_data-surgical_model",
    "radon-centred": "radon_mn-radon_hierarchical_intercept_centered",
    "radon-all": "radon_all-radon_variable_intercept_slope_noncentered",
    "glmm": "GLMM_data-GLMM1_model",
    "lsat": "lsat_data-lsat_model",
}
HELD_OUT = (*FROM_POSTERIORDB, "turnover")  # posteriordb has no hierarchical ODE
