module meridian.test/wan

go 1.26.0

tool meridian.test/wan
