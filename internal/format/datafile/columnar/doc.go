// Package columnar converts Parquet, Arrow IPC and NumPy files to columns, and writes a run's copy of its data. Packages
// parquet and arrow decode the bytes.
package columnar
