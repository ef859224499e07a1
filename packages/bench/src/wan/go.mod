module meridian.bench/wan

go 1.26.0

tool meridian.bench/wan
