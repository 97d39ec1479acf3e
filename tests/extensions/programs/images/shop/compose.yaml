services:
  api:
    image: shop:1
    environment:
      SYNCHRONOUS_COMMIT: ${SYNCHRONOUS_COMMIT:-off}
    depends_on:
      migrate: {condition: service_completed_successfully}
      cache: {condition: service_started}
  migrate:
    image: shop:1
    command: python3 shop.py migrate
    depends_on:
      db: {condition: service_healthy}
  db:
    image: postgres:17
    volumes: [data:/var/lib/postgresql/data]
    healthcheck:
      test: pg_isready -h 127.0.0.1
  cache:
    image: redis:8
volumes:
  data:
