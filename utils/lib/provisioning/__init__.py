"""What torc-admin init writes for the machines of a new cluster."""
