package fitted

// NullDirection returns model.Description.NullDirection of a formula's run. It is nil if no coefficient is aliased, or
// if the model is not available. Only a run with notes on aliasing loads its model for it.
func (r *Run) NullDirection() map[string][]float64 {
	if r.model == nil && len(r.Info.EmptyCells) == 0 || !r.IsFormula() {
		return nil
	}
	m, err := r.Model()
	if err != nil || m.Describe == nil {
		return nil
	}
	return m.Describe().NullDirection
}
