"""Large structured posteriors, held-out ones, and slow models from public reports."""
