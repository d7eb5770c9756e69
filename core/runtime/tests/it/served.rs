//! Helpers that run node 1 of a cluster of two in a thread. Its algorithm adds each request's number to a
//! sum, and replies with the sum. The tests play node 2, and the clients.
use std::{
    fs,
    path::Path,
    thread,
    time::{Duration, SystemTime},
};

use synod_protocol::NodeId;
use synod_runtime::{Client, Config, Error, NodeOptions, Operation, Outcome, certs, free_ports};
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Identity};

use crate::{adder::unbooted_adder, folder};

pub(crate) fn plaintext_config(test: &str) -> Config {
    config(test, false)
}

pub(crate) fn tls_config(test: &str) -> Config {
    config(test, true)
}

/// Describes a cluster of two on free ports, in a folder that is named after the test.
fn config(test: &str, has_certs: bool) -> Config {
    let port = free_ports(2).expect("there are ports");
    let node = |id: u16| format!("[[node]]\nid = {id}\naddress = \"127.0.0.1:{}\"\n", port + id - 1);
    let certs = if has_certs { "certs = \"certs\"" } else { "" };
    let text = format!("name = \"test\"\nbegin_with_all = false\n{certs}\n{}{}", node(1), node(2));
    let config = Config::parse(&text, &folder(test).join("cluster.toml")).expect("it is a config");
    if has_certs {
        certs::write(&config, SystemTime::now() + Duration::from_secs(3_600)).expect("they are written");
    }
    config
}

/// Runs node 1 on this thread, with the algorithm that adds numbers.
pub(crate) fn serve(config: Config) -> Result<(), Error> {
    let options = NodeOptions {
        config,
        file: None,
        id: NodeId(1),
        algorithm: "adder".into(),
        node_config: serde_json::Value::Null,
        same_on_all_nodes: "",
        effect_of: std::sync::Arc::new(|_| synod_runtime::proto::Effect::Done),
        replaced_disk: None,
        has_lost_disk: false,
        record: None,
        is_forgetful: false,
        ends_with_stdin: false,
        meter: None,
        embedding: None,
    };
    synod_runtime::serve(options, unbooted_adder())
}

/// Starts the node, which ends with the tests, and has it add 1.
pub(crate) fn start_node(config: &Config) -> Client {
    let own = config.clone();
    thread::spawn(|| serve(own).expect("the node runs"));
    let mut client = Client::new(config).expect("it has its certificate");
    let add = |_| client.call(&Operation::Call("1".into()), Duration::from_secs(30)).ok();
    assert_eq!((0..30).find_map(add), Some(Outcome::Json("1".into())));
    client
}

/// Asserts that the node still answers, and has lost nothing.
pub(crate) fn assert_still_serves(client: &mut Client) {
    assert_eq!(
        client.call(&Operation::Call("2".into()), Duration::from_secs(30)),
        Ok(Outcome::Json("3".into()))
    );
}

/// Returns a channel to the node, with the certificate `NAME.pem` at this path if the cluster has any.
pub(crate) fn channel(config: &Config, certificate: Option<&Path>) -> Channel {
    let address = &config.nodes[0].address;
    let Some(certs) = &config.certs else {
        return Endpoint::from_shared(format!("http://{address}")).expect("an address").connect_lazy();
    };
    let read = |path: &Path| fs::read(path).expect("it is there");
    let mut tls = ClientTlsConfig::new().ca_certificate(Certificate::from_pem(read(&certs.join("ca.pem"))));
    if let Some(path) = certificate {
        tls = tls.identity(Identity::from_pem(read(path), read(&path.with_extension("key"))));
    }
    Endpoint::from_shared(format!("https://{address}"))
        .and_then(|it| it.tls_config(tls))
        .expect("an address")
        .connect_lazy()
}
