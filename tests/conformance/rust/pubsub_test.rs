// SPDX-License-Identifier: Apache-2.0

//! Tests Google's Rust client for Pub/Sub. Each test has its own server.

mod server;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use google_cloud_auth::credentials::anonymous;
use google_cloud_gax::error::rpc::Code;
use google_cloud_gax::paginator::ItemPaginator;
use google_cloud_pubsub::Error;
use google_cloud_pubsub::client::{
    Publisher, SchemaService, Subscriber, SubscriptionAdmin, TopicAdmin,
};
use google_cloud_pubsub::error::{AckError, PublishError};
use google_cloud_pubsub::model::{
    DeadLetterPolicy, Encoding, Message, Schema, SchemaSettings, Subscription, schema,
};
use google_cloud_pubsub::subscriber::MessageStream;
use google_cloud_pubsub::subscriber::handler::Handler;
use google_cloud_wkt::Timestamp;
use server::Server;

const SOON: Duration = Duration::from_secs(20);

/// The clients of one test, with a topic and a subscription.
struct Messaging {
    topics: TopicAdmin,
    subscriptions: SubscriptionAdmin,
    subscriber: Subscriber,
    topic: String,
    subscription: String,
    server: Server, // the last to go
}

macro_rules! connect {
    ($builder:expr, $server:expr) => {
        $builder
            .with_endpoint($server.endpoint())
            .with_credentials(anonymous::Builder::new().build())
            .build()
            .await
            .expect("a client")
    };
}

impl Messaging {
    async fn new(id: &str, settings: Subscription) -> Messaging {
        let _ = rustls::crypto::ring::default_provider().install_default(); // once a process
        let server = Server::start(id);
        let made = Messaging {
            topics: connect!(TopicAdmin::builder(), server),
            subscriptions: connect!(SubscriptionAdmin::builder(), server),
            subscriber: connect!(Subscriber::builder(), server),
            topic: format!("projects/rust/topics/{id}"),
            subscription: format!("projects/rust/subscriptions/{id}"),
            server,
        };
        made.topics.create_topic().set_name(&made.topic).send().await.expect("a topic");
        made.subscribe(&made.subscription, &made.topic, settings).await;
        made
    }

    async fn subscribe(&self, name: &str, topic: &str, settings: Subscription) {
        let request = settings.set_name(name).set_topic(topic);
        self.subscriptions
            .create_subscription()
            .with_request(request)
            .send()
            .await
            .expect("a subscription");
    }

    async fn publisher(&self, topic: &str) -> Publisher {
        connect!(Publisher::builder(topic), self.server)
    }

    async fn publish(&self, messages: impl IntoIterator<Item = Message>) {
        let publisher = self.publisher(&self.topic).await;
        let sent: Vec<_> = messages.into_iter().map(|each| publisher.publish(each)).collect();
        for each in sent {
            each.await.expect("an id");
        }
    }

    /// Calls back for each message until `callback` returns true.
    async fn receive(
        &self,
        subscription: &str,
        mut callback: impl AsyncFnMut(Message, Handler) -> bool,
    ) {
        let mut stream = self.subscriber.subscribe(subscription).build();
        loop {
            let (message, handler) = next(&mut stream).await;
            if callback(message, handler).await {
                break;
            }
        }
        stream.shutdown_token().shutdown().await; // what was acknowledged is told
    }
}

async fn next(stream: &mut MessageStream) -> (Message, Handler) {
    let next = tokio::time::timeout(SOON, stream.next()).await;
    next.expect("a message in time").expect("an open stream").expect("no error")
}

fn text(message: &Message) -> String {
    String::from_utf8(message.data.to_vec()).expect("text")
}

fn numbered(count: usize, key: &str) -> impl Iterator<Item = Message> {
    (0..count).map(move |i| Message::new().set_data(i.to_string()).set_ordering_key(key))
}

#[track_caller]
fn assert_code<T: std::fmt::Debug>(result: Result<T, Error>, code: Code) {
    let error = result.expect_err("a refusal");
    assert_eq!(error.status().map(|status| status.code), Some(code), "{error:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn messages_arrive_and_a_nack_brings_them_again() {
    let m = Messaging::new("arrive", Subscription::new()).await;
    m.publish(numbered(200, "")).await;
    let mut seen = BTreeMap::new();
    m.receive(&m.subscription, async |message, handler| {
        let count = seen.entry(text(&message)).or_insert(0);
        *count += 1;
        if *count == 1 && text(&message).ends_with('0') {
            handler.nack();
        } else {
            handler.ack();
        }
        seen.len() == 200 && seen.values().sum::<i32>() >= 220
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_key_is_delivered_in_its_order() {
    let m = Messaging::new("order", Subscription::new().set_enable_message_ordering(true)).await;
    m.publish(numbered(300, "k")).await;
    let mut got = Vec::new();
    m.receive(&m.subscription, async |message, handler| {
        got.push(text(&message));
        handler.ack();
        got.len() == 300
    })
    .await;
    assert_eq!(got, (0..300).map(|i| i.to_string()).collect::<Vec<_>>());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn exactly_once_is_confirmed() {
    let m =
        Messaging::new("once", Subscription::new().set_enable_exactly_once_delivery(true)).await;
    m.publish(numbered(20, "")).await;
    let mut seen = BTreeSet::new();
    m.receive(&m.subscription, async |message, handler| {
        let Handler::ExactlyOnce(handler) = handler else { panic!("not exactly-once") };
        handler.confirmed_ack().await.expect("a confirmation");
        assert!(seen.insert(text(&message)), "{} came twice", text(&message));
        seen.len() == 20
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_stale_id_is_told_as_failed() {
    let m =
        Messaging::new("stale", Subscription::new().set_enable_exactly_once_delivery(true)).await;
    m.publish(numbered(1, "")).await;
    m.receive(&m.subscription, async |_, handler| {
        let Handler::ExactlyOnce(handler) = handler else { panic!("not exactly-once") };
        let past = Timestamp::clamp(1, 0); // a seek makes every id that is out stale
        m.subscriptions
            .seek()
            .set_subscription(&m.subscription)
            .set_time(past)
            .send()
            .await
            .expect("a seek");
        match handler.confirmed_ack().await {
            Err(AckError::Rpc { source, .. }) => {
                let is_strict = std::env::var_os("SLUICE_STRICT").is_some();
                let code = if is_strict { Code::InvalidArgument } else { Code::FailedPrecondition };
                assert_eq!(source.status().map(|status| status.code), Some(code));
            }
            other => panic!("the acknowledgement ended with {other:?}"),
        }
        true
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn five_failures_are_a_dead_letter() {
    let m = Messaging::new("dead", Subscription::new()).await; // the one that keeps them
    let (topic, failing) = ("projects/rust/topics/failing", "projects/rust/subscriptions/failing");
    let policy =
        DeadLetterPolicy::new().set_dead_letter_topic(&m.topic).set_max_delivery_attempts(5);
    m.topics.create_topic().set_name(topic).send().await.expect("a topic");
    m.subscribe(failing, topic, Subscription::new().set_dead_letter_policy(policy)).await;
    let message = Message::new().set_data("m").set_attributes([("a", "1")]);
    m.publisher(topic).await.publish(message).await.expect("an id");
    let mut attempts = Vec::new();
    m.receive(failing, async |_, handler| {
        attempts.push(handler.delivery_attempt());
        handler.nack();
        attempts.len() == 5
    })
    .await;
    assert_eq!(attempts, (1..=5).map(Some).collect::<Vec<_>>());
    m.receive(&m.subscription, async |message, handler| {
        assert_eq!(message.attributes["a"], "1");
        assert_eq!(message.attributes["CloudPubSubDeadLetterSourceDeliveryCount"], "5");
        handler.ack();
        true
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_schema_checks_what_is_published() {
    let m = Messaging::new("schema", Subscription::new()).await;
    let schemas: SchemaService = connect!(SchemaService::builder(), m.server);
    let definition = Schema::new()
        .set_type(schema::Type::ProtocolBuffer)
        .set_definition(r#"syntax = "proto3"; message M { int64 a = 1; }"#);
    let schema = schemas
        .create_schema()
        .set_parent("projects/rust")
        .set_schema_id("checked")
        .set_schema(definition);
    let schema = schema.send().await.expect("a schema");
    let topic = "projects/rust/topics/checked";
    let settings = SchemaSettings::new().set_schema(schema.name).set_encoding(Encoding::Json);
    m.topics
        .create_topic()
        .set_name(topic)
        .set_schema_settings(settings)
        .send()
        .await
        .expect("a topic");
    let publisher = m.publisher(topic).await;
    publisher.publish(Message::new().set_data(r#"{"a": "1"}"#)).await.expect("an id");
    match publisher.publish(Message::new().set_data(r#"{"a": "text"}"#)).await {
        Err(PublishError::Rpc(error)) => {
            assert_eq!(error.status().map(|status| status.code), Some(Code::InvalidArgument));
        }
        other => panic!("a message that breaks the schema ended with {other:?}"),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_seek_replays_a_snapshot() {
    let m = Messaging::new("replay", Subscription::new()).await;
    m.publish(numbered(10, "")).await;
    let snapshot = m.subscriptions.create_snapshot().set_name("projects/rust/snapshots/replay");
    let snapshot = snapshot.set_subscription(&m.subscription).send().await.expect("a snapshot");
    let mut stream = m.subscriber.subscribe(&m.subscription).build();
    for is_again in [false, true] {
        if is_again {
            let seek = m.subscriptions.seek().set_subscription(&m.subscription);
            seek.set_snapshot(&snapshot.name).send().await.expect("a seek");
        }
        let mut seen = BTreeSet::new();
        while seen.len() < 10 {
            let (message, handler) = next(&mut stream).await;
            assert!(seen.insert(text(&message)), "{} came twice", text(&message));
            handler.ack();
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn topics_are_listed_page_by_page() {
    let m = Messaging::new("t0-", Subscription::new()).await;
    for i in 1..5 {
        m.topics
            .create_topic()
            .set_name(format!("projects/rust/topics/t{i}-"))
            .send()
            .await
            .expect("a topic");
    }
    let mut items = m.topics.list_topics().set_project("projects/rust").set_page_size(2).by_item();
    let mut names = Vec::new();
    while let Some(topic) = items.next().await {
        names.push(topic.expect("a topic").name);
    }
    assert_eq!(names.len(), 5, "{names:?}");
    assert!(names.is_sorted(), "{names:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn errors_have_their_codes() {
    let m = Messaging::new("errors", Subscription::new()).await;
    assert_code(m.topics.create_topic().set_name(&m.topic).send().await, Code::AlreadyExists);
    assert_code(
        m.topics.create_topic().set_name("projects/rust/topics/1").send().await,
        Code::InvalidArgument,
    );
    let missing = m.publisher("projects/rust/topics/missing").await;
    match missing.publish(Message::new().set_data("m")).await {
        Err(PublishError::Rpc(error)) => {
            assert_eq!(error.status().map(|status| status.code), Some(Code::NotFound));
        }
        other => panic!("publishing to no topic ended with {other:?}"),
    }
    let mut stream = m.subscriber.subscribe("projects/rust/subscriptions/missing").build();
    assert_code(stream.next().await.expect("an answer"), Code::NotFound);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_subscriber_outlives_the_server() {
    let mut m = Messaging::new("outlive", Subscription::new()).await;
    let mut stream = m.subscriber.subscribe(&m.subscription).build();
    for is_again in [false, true] {
        if is_again {
            m.server.restart();
        }
        m.publish(numbered(1, "")).await;
        next(&mut stream).await.1.ack();
    }
}
