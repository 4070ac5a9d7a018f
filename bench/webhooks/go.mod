module sluice.invalid/bench/webhooks

go 1.26.0
