# `docker load -i sluice-VERSION-image.tar`, then `docker compose up`.
services:
  sluice:
    image: sluice:latest
    ports: ["127.0.0.1:8085:8085"]
    environment:
      SLUICE_PROJECT: demo
      SLUICE_TOPICS: orders:worker # a topic with a subscription
      SLUICE_QUEUES: mail:10/s # a queue with its rate
    volumes: ["data:/data"]
    stop_grace_period: 60s
    restart: unless-stopped # unlike on-failure, also after a reboot
volumes:
  data:
