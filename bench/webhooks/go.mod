module sluice.invalid/bench/webhooks

go 1.27.0
