"""One adapter for each framework. Each loads its framework only when it gets one of its tools."""
