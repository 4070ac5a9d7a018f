// SPDX-License-Identifier: Apache-2.0

// The worker of backlog_test.py with Google's Node.js client.
const {existsSync} = require('node:fs');
const {PubSub} = require('@google-cloud/pubsub');

const [subscription, seconds, hurry] = process.argv.slice(2);

new PubSub({projectId: 'p'}).subscription(subscription).on('message', (message) => {
  console.log(`${message.data}`);
  setTimeout(() => message.ack(), existsSync(hurry) ? 0 : 1000 * Number(seconds));
});
