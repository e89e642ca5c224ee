"""What a result or an error says about the effect of a tool."""
