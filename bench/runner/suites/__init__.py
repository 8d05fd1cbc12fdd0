"""Each suite lists its cases, and says which runs to make of one."""
