// SPDX-License-Identifier: Apache-2.0
//
// Creates a task and publishes a message on both servers of docs/guides/connect.md.
'use strict';

// Otherwise the libraries look for Google's metadata server.
process.env.METADATA_SERVER_DETECTION = 'none';

const {PubSub} = require('@google-cloud/pubsub');
const {CloudTasksClient} = require('@google-cloud/tasks');
const {googleAuthLibrary, grpc} = require('google-gax');

async function send(label, tasks, pubsub) {
  const [task] = await tasks.createTask({
    parent: tasks.queuePath('local', 'local', 'mail'),
    task: {httpRequest: {url: 'http://127.0.0.1:9000/mail'}},
  });
  const messageId = await pubsub.topic('orders').publishMessage({data: Buffer.from('hello')});
  console.log(`${label}: task ${task.name}, message ${messageId}`);
  await Promise.all([tasks.close(), pubsub.close()]);
}

const plain = new CloudTasksClient({
  apiEndpoint: '127.0.0.1', port: 8085, sslCreds: grpc.credentials.createInsecure(),
});

const authClient = new googleAuthLibrary.OAuth2Client();
authClient.setCredentials({access_token: process.env.TOKEN});
const options = {apiEndpoint: 'localhost', port: 8443, projectId: 'local', authClient};
const secure = new CloudTasksClient(options);

// PubSub assumes that any address but Google's is an emulator without TLS, and reads the port
// from the address.
const plainPubsub = new PubSub({apiEndpoint: '127.0.0.1:8085', projectId: 'local'});
const securePubsub = new PubSub({...options, apiEndpoint: 'localhost:8443', emulatorMode: false});

send('plain', plain, plainPubsub).then(() => send('secure', secure, securePubsub));
