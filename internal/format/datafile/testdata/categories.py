# Makes categories*: columns whose categories have an order, as pandas, PyArrow and polars write them.
import pandas as pd
import polars as pl

sizes = ["small", "medium", "unused", "large"]
size = ["large", "large", "small", "medium"]
frame = pd.DataFrame({
    "size": pd.Categorical(size, sizes, ordered=True),
    "arm": pd.Categorical(["drug", "placebo", "drug", "placebo"], ["placebo", "drug"]),
    "gears": pd.Categorical(["4", "6", "8", "4"], ["8", "6", "4"]),
    "year": pd.Categorical([2021, 2020, 2022, 2020], [2022, 2021, 2020]),
    "plain": ["V10", "V2", "V1", "V2"],
})
frame.to_parquet("categories.parquet", row_group_size=2, write_statistics=False)
frame.to_feather("categories.feather", chunksize=2)
polars = pl.DataFrame({
    "size": pl.Series(size, dtype=pl.Enum(sizes)),
    "seen": pl.Series(list("zamz"), dtype=pl.Categorical),
})
polars.write_parquet("categories-polars.parquet", statistics=False)
polars.write_ipc("categories-polars.feather")
pd.DataFrame({"died": [1, 0, 0, 1], "x": [0.5, 1, 2, 4]}).to_stata(
    "categories.dta", write_index=False, value_labels={"died": {0: "Survived", 1: "Died"}}
)
