// SPDX-License-Identifier: Apache-2.0

// The traffic of a small shop, for screenshots: queues and subscriptions in each status, with failures of several causes.
import {base64, Data, Target} from './data.mjs';

const CURRENCIES = ['EUR', 'EUR', 'USD', 'GBP'];
const PRODUCTS = ['espresso-cup', 'grinder', 'filter-papers', 'kettle', 'scale'];
const CUSTOMER_LIMITS = {acme: 'rate=10/s', globex: 'rate=10/s', initech: 'rate=10/s', umbrella: 'concurrency=10'};
const json = (value) => base64(JSON.stringify(value));
const noise = (i) => Math.abs(Math.sin(i * 12.9898) * 43758.5453) % 1;
const failure = (status, body, delayMs) => ({status, body: JSON.stringify(body), delayMs});

export class Demo {
  #count = 0;
  #ticks = 0;
  #failingMessage;

  target = new Target(({path, body}) => {
    const delayMs = 40 + 25 * Math.sin(this.#ticks / 9) + 40 * noise(++this.#count);
    if (body.includes('"CHF"')) return failure(422, {error: 'unsupported currency CHF'}, delayMs);
    if (body.includes('"cus_deleted"')) return failure(404, {error: 'customer not found'}, delayMs);
    if (body.includes('"legacy"')) return {status: 302, headers: {Location: '/login'}, delayMs};
    if (path.startsWith('/crm')) return failure(401, {error: 'invalid_token', error_description: 'The access token has expired'}, delayMs);
    if (path === '/initech') return failure(503, {error: 'down for maintenance'}, delayMs);
    if (path === '/umbrella') return {status: 200, delayMs: 20 * delayMs};
    if (path === '/acme') return {status: 200, delayMs: 1000 + delayMs};
    if (path.startsWith('/thumbnails') && noise(this.#count) < 0.4) return failure(429, {error: 'too many requests'}, delayMs);
    if (path.startsWith('/shipping') && atob(JSON.parse(body).message.data).includes('"AQ"')) {
      return failure(500, {error: 'no carrier serves country AQ'}, delayMs);
    }
    return {status: 200, delayMs};
  });

  constructor(server) {
    this.data = new Data(server);
  }

  #task(queue, id, path, body) {
    return {name: `${this.data.queue(queue)}/tasks/${id}`,
      httpRequest: {url: this.target.url + path, headers: {'Content-Type': 'application/json', 'X-Request-Id': `req-${id}`}, body: json(body)}};
  }

  #payment(i, changes) {
    return this.#task('webhooks', `payment-${10000 + i}`, '/hooks/payments', {type: 'payment.succeeded', order: 10000 + i,
      amount: {value: Math.round(noise(i) * 20000) / 100, currency: changes.currency ?? CURRENCIES[i % 4]},
      customer: changes.customer ?? `cus_${4200 + i % 311}`, captured: true});
  }

  #order(i, country = ['DE', 'FR', 'GB', 'NL'][i % 4]) {
    return {data: json({order: 10000 + i, item: PRODUCTS[i % 5], quantity: 1 + i % 3, country}),
      attributes: {kind: 'order', channel: i % 3 ? 'web' : 'app'}, orderingKey: country === 'AQ' ? 'customer-4217' : `customer-${4200 + i % 37}`};
  }

  async start() {
    const {data} = this;
    await this.target.start();
    const retries = {maxAttempts: 3, minBackoff: '1s', maxBackoff: '4s'};
    await data.addQueue('webhooks', {rateLimits: {maxDispatchesPerSecond: 20}, retryConfig: retries});
    await data.addQueue('customer-events', {retryConfig: {minBackoff: '30s'}});
    await data.addQueue('mail', {rateLimits: {maxDispatchesPerSecond: 50}});
    await data.addQueue('thumbnails', {rateLimits: {maxDispatchesPerSecond: 5}});
    await data.addQueue('crm-sync', {rateLimits: {maxDispatchesPerSecond: 10}, retryConfig: {minBackoff: '10s'}});
    await data.addQueue('invoices', {rateLimits: {maxDispatchesPerSecond: 20}}, true);
    await data.addTasks(data.queue('crm-sync'), 14,
                        (i) => this.#task('crm-sync', `contact-${4200 + i}`, '/crm/contacts', {customer: `cus_${4200 + i}`}));
    await data.addTasks(data.queue('invoices'), 312, (i) => this.#task('invoices', `invoice-${7000 + i}`, '/invoices', {invoice: 7000 + i}));
    await data.addTasks(data.queue('thumbnails'), 3000, (i) => this.#task('thumbnails', `image-${i}`, '/thumbnails', {image: i}));
    for (const id of ['orders', 'refunds', 'refunds-failed']) await data.addTopic(id);
    await data.addSubscription('billing', 'orders');
    await data.addSubscription('shipping', 'orders', {enableMessageOrdering: true, pushConfig: {pushEndpoint: `${this.target.url}/shipping`},
      retryPolicy: {minimumBackoff: '5s', maximumBackoff: '20s'}});
    await data.addSubscription('refunds-failed', 'refunds-failed');
    await data.addSubscription('ledger', 'refunds', {deadLetterPolicy: {deadLetterTopic: data.topic('refunds-failed')}});
    await data.publish('refunds', Array.from({length: 6}, (_, i) => ({data: json({refund: 310 + i, order: 9100 + 17 * i, amount: null})})));
    [this.#failingMessage] = await data.publish('orders', [this.#order(0, 'AQ')]);
    await data.call('POST', `/v1/${data.location}/jobs`, {name: `${data.location}/jobs/stock`, description: 'Update the stock levels',
      schedule: '* * * * *', timeZone: 'Europe/Berlin', httpTarget: {uri: `${this.target.url}/stock`}});
    return this;
  }

  // The work of one second.
  async tick() {
    const {data} = this;
    const tick = ++this.#ticks;
    const load = 1.2 + 0.5 * Math.sin(tick / 17) + 0.4 * noise(tick);
    await data.addTasks(data.queue('mail'), Math.round(3 * load), (i) => this.#task('mail', `receipt-${tick}-${i}`, '/mail', {order: tick}));
    await data.addTasks(data.queue('webhooks'), Math.round(4 * load), (i) => this.#payment(10 * tick + i, i === 0 && tick <= 38 ? {currency: 'CHF'}
      : i === 1 && tick < 37 && tick % 4 === 0 ? {customer: 'cus_deleted'} : i === 2 && (tick === 9 || tick === 30) ? {customer: 'legacy'} : {}));
    for (const [customer, limits] of Object.entries(CUSTOMER_LIMITS)) {
      await data.addTasks(data.queue('customer-events'), Math.round((customer === 'acme' ? 5 : 2) * load), () => (
        {httpRequest: {url: `${this.target.url}/${customer}`, headers: {'Sluice-Key': customer, 'Sluice-Key-Limits': limits}}}));
    }
    if (tick === 500) await data.addTasks(data.queue('webhooks'), 3000, (i) => this.#payment(20000 + i, {}));
    await data.publish('orders', Array.from({length: Math.round(3 * load)}, (_, i) => this.#order(7 * tick + i)));
    await data.receive('billing', 100, () => true);
    if (tick < 10) await data.receive('ledger', 100, () => false);
  }

  // The address of each page, by the name of its picture.
  get pages() {
    const {data} = this;
    const page = (kind, name, rest = '') => `#/${kind}?name=${encodeURIComponent(name)}${rest}`;
    return {
      'overview': '#/', 'queues': '#/queues', 'queue': page('queue', data.queue('webhooks')), 'failing-queue': page('queue', data.queue('crm-sync')),
      'task': page('task', `${data.queue('webhooks')}/tasks/payment-10070`), 'dead-letters': page('dead-letters', data.queue('webhooks')),
      'all-dead-letters': '#/dead-letters', 'topics': '#/topics', 'topic': page('topic', data.topic('orders')), 'subscriptions': '#/subscriptions',
      'subscription': page('subscription', data.subscription('shipping')),
      'message': page('message', data.subscription('shipping'), `&id=${this.#failingMessage}`),
      'key': page('key', data.queue('customer-events'), '&key=initech'),
      'keys': page('queue', data.queue('customer-events'), '&tab=keys'), 'jobs': '#/jobs', 'job': page('job', `${data.location}/jobs/stock`),
    };
  }
}
