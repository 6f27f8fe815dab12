"""What torc-admin asks of a running cluster."""
