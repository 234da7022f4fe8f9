/** A real Prometheus with the shipped rules, unchanged, beside ordinary clients, a failover and a rolling restart. */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { issueCertificate, operatorLeafRequest } from '../../../electron/engine/state/certificates/certificates.ts';
import { ETCDCTL, hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { createTestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

const rules = join(import.meta.dirname, '../../../docs/operating/prometheus-rules.yml');
const hasPrograms = hasEtcdctl && spawnSync('prometheus', ['--version']).status === 0;
const run = promisify(execFile);

test.skipIf(!hasPrograms)(
  'the Prometheus rules raise no alert in normal operation, but do for a client with the wrong CA',
  { timeout: 240_000 },
  async () => {
    const [cluster, other] = await Promise.all([createTestCluster(3), createTestCluster(1)]);
    onTestFinished(async () => void (await Promise.all([cluster.close(), other.close()])));
    await cluster.begin();
    const file = (name: string, text: string) => {
      writeFileSync(join(cluster.root, name), text, { mode: 0o600 });
      return join(cluster.root, name);
    };
    const operator = await issueCertificate(cluster.authority, operatorLeafRequest(), Date.now());
    const tls = {
      ca_file: file('ca.pem', cluster.authority.certificate),
      cert_file: file('client.pem', operator.certificate),
      key_file: file('client.key', operator.key),
    };
    const targets = cluster.nodes.map(({ member }) => `${member.address}:${member.clientPort}`);
    const config = {
      global: { scrape_interval: '1s', scrape_timeout: '1s', evaluation_interval: '1s' },
      rule_files: [rules],
      scrape_configs: [{ job_name: 'orders', scheme: 'https', tls_config: tls, static_configs: [{ targets }] }],
    };
    const [port] = await freePorts(1);
    const options = [
      `--config.file=${file('prometheus.yml', JSON.stringify(config))}`,
      `--storage.tsdb.path=${join(cluster.root, 'tsdb')}`,
      `--web.listen-address=127.0.0.1:${port}`,
    ];
    const prometheus = spawn('prometheus', options, { stdio: 'ignore' });
    onTestFinished(async () => void (await once(prometheus, prometheus.kill() ? 'exit' : 'error')));
    const query = async (text: string) => {
      const answer = await fetch(
        `http://127.0.0.1:${port}/api/v1/query?${new URLSearchParams({ query: text }).toString()}`,
      );
      return ((await answer.json()) as { data: { result: { metric: Record<string, string> }[] } }).data.result.map(
        ({ metric }) => metric,
      );
    };
    const holds = async (text: string) => (await query(text)).length > 0;
    const etcdctl = (words: string[], ca = tls.ca_file) =>
      run(ETCDCTL, [
        `--endpoints=${targets.map((target) => `https://${target}`).join(',')}`,
        `--cacert=${ca}`,
        `--cert=${tls.cert_file}`,
        `--key=${tls.key_file}`,
        ...words,
      ]);
    /** A cron job, and a load balancer's TCP check. */
    const ordinaryClients = async () => {
      await etcdctl(['--command-timeout=30s', '--dial-timeout=30s', 'put', 'job', 'done']);
      for (const { member } of cluster.nodes)
        connect(member.clientPort, member.address)
          .on('error', () => {})
          .end();
    };
    const allUp = () => until('three targets', () => holds('sum(up) == 3'), 60_000);

    await allUp();
    await ordinaryClients();
    const leader = await cluster.leader();
    await leader.kill();
    await cluster.leader(cluster.nodes.filter((node) => node !== leader));
    await ordinaryClients();
    leader.start();
    for (const node of cluster.nodes) {
      await cluster.level();
      node.signal('SIGTERM');
      await node.exited();
      node.start();
      await node.ready();
      await cluster.leader();
      await ordinaryClients();
    }
    await allUp();
    const dropped = 'sum(rate(synod_client_refused_handshakes_total{reason="aborted"}[5m])) > 0';
    await until('a handshake that etcdctl has dropped', () => ordinaryClients().then(() => holds(dropped)), 60_000);

    // The rules' periods cover this whole run. So an alert that is still pending now would fire if the day went on.
    const sinceS = Date.now() / 1000;
    await until('the next evaluations', () =>
      holds(`timestamp(job:synod_client_failures:ratio_rate1m) > ${sinceS + 2}`),
    );
    // The findings about the test's own machine are not ours to choose.
    const alerts = 'ALERTS{alertname!="SynodHostBad"}';
    await expect.poll(() => query(alerts)).toEqual([]);
    expect(await query(`max_over_time(ALERTS{alertname!="SynodHostBad",alertstate="firing"}[1h])`)).toEqual([]);

    const wrongCa = file('other-ca.pem', other.authority.certificate);
    const raised = await until('an alert', async () => {
      await expect(etcdctl(['--command-timeout=2s', 'get', 'job'], wrongCa)).rejects.toThrow('deadline exceeded');
      return (await query(alerts)).find(({ alertname }) => alertname === 'SynodHandshakesRefused');
    });
    expect(raised).toMatchObject({ reason: 'aborted' });
  },
);
