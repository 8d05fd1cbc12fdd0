package audit

// For the tests of package audit_test, which is external because its models import this one.
var (
	Near        = near
	ToStructure = Target.toStructure
)
