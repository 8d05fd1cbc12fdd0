package coordinator

// Extended reports whether a run whose stop rule is due has been extended. The state does not record that, so the
// answer is not certain if the run has had commands and has the target that it was submitted with: an extension after
// the rule held may have restored that very target.
func (m *Machine) Extended(id RunID) (extended, certain bool) {
	r := m.findRun(id)
	if r == nil {
		return false, true
	}
	extended = r.planned != r.spec.Draws
	return extended, extended || len(r.control) == 0
}
