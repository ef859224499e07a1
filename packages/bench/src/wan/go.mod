module meridian.bench/wan

go 1.27.0

tool meridian.bench/wan
