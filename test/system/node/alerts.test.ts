/** Real nodes tell real receivers of an outage, with no console. */
import { renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { connect } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { VITALS_ALPN_PROTOCOL } from '../../../cluster-node/shared/contract/clients/probes.ts';
import type { AlertReceiver } from '../../../cluster-node/shared/contract/services/alert-settings.ts';
import { ALERT_SEND_TIMEOUT_MS } from '../../../cluster-node/shared/contract/services/alerts.ts';
import { serializeDuties } from '../../../cluster-node/shared/contract/services/duties.ts';
import { issueCertificate, operatorLeafRequest } from '../../../electron/engine/state/certificates/certificates.ts';
import { isolateMember } from '../../../electron/shared/partitions.ts';
import { hasReceivers, MAIL_LOGIN, startReceivers } from '../../fixtures/alert-receivers.ts';
import { createTestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

test.skipIf(!hasReceivers)(
  'a surviving node sends an alert when two of three nodes are lost, and resolves it on their return',
  { timeout: 120_000 },
  async () => {
    const cluster = await createTestCluster(3);
    onTestFinished(() => cluster.close());
    const starting = startReceivers('127.0.0.1');
    onTestFinished(async () => (await starting).close());
    const [{ posts, mails, hooksUrl, alertmanagerUrl, mailPorts, ca }] = await Promise.all([starting, cluster.begin()]);
    const [survivor, ...lost] = cluster.nodes as [(typeof cluster.nodes)[number], ...typeof cluster.nodes];
    expect((await survivor.sample()).alerts).toBeUndefined();

    const mail = {
      kind: 'mail',
      to: ['ops@example.org'],
      from: 'synod@example.org',
      host: '127.0.0.1',
      user: MAIL_LOGIN.user,
      ca,
    } satisfies Partial<AlertReceiver>;
    const receivers: AlertReceiver[] = [
      { name: 'manager', kind: 'alertmanager', origin: alertmanagerUrl },
      { name: 'chat', kind: 'webhook', origin: hooksUrl },
      { ...mail, name: 'mail', port: mailPorts.starttls, tls: 'starttls' },
      { ...mail, name: 'wrong', port: mailPorts.implicit, tls: 'implicit' },
      { ...mail, name: 'stranger', port: mailPorts.starttls, tls: 'starttls', ca: undefined },
    ];
    const secrets = {
      'alerts/manager': alertmanagerUrl,
      'alerts/chat': `${hooksUrl}/chat`,
      'alerts/mail': MAIL_LOGIN.password,
      'alerts/wrong': 'not the password',
      'alerts/stranger': MAIL_LOGIN.password,
    };
    for (const { configPath } of cluster.nodes) {
      const path = join(dirname(configPath), 'duties.json');
      writeFileSync(
        `${path}.new`,
        serializeDuties({ duties: { revision: 1, alerts: { receivers, silences: [], afterMs: 1000 } }, secrets }),
      );
      renameSync(`${path}.new`, path);
    }
    await until('the nodes to watch', async () =>
      (await Promise.all(cluster.nodes.map((node) => node.sample()))).every(({ alerts }) => alerts),
    );

    // A busy machine may cause other alerts, or one more of these.
    const isOutage = ({ labels }: { labels: Record<string, string> }) => labels['alertname'] === 'SynodWritesStopped';
    const lastAt = (path: string) =>
      posts.findLast((post) => post.path === path && post.body?.alerts.some(isOutage))?.body;
    const hasMail = (words: RegExp) => mails.some(({ text }) => words.test(text));
    await Promise.all(lost.map((node) => node.kill()));
    await until(
      'the alert',
      () => lastAt('/alertmanager')?.status === 'firing' && hasMail(/\[FIRING\] \S+ has no quorum/),
    );
    const text = await until('the webhook', () =>
      posts.map(({ body }) => body?.text).find((one) => one?.includes('has no quorum')),
    );
    expect(text).toMatch(
      /Where: .*\(127\.0\.0\.1\).*\nSince: .* UTC or earlier\n(.*\n)?What to do: .* synod runbook no-quorum/,
    );
    expect(text).toMatch(/Console: synod:\/\/console\/#\/cluster\/c-\w+\/overview$/);
    const failures = await until('the failures', async () => {
      const found = (await survivor.sample()).alerts?.failures.filter(
        ({ receiver }) => receiver === 'wrong' || receiver === 'stranger',
      );
      return found?.length === 2 && found.map(({ reason }) => reason);
    });
    expect(failures).toEqual(['it refused the login (SMTP 535)', expect.stringContaining('certificate')]);

    for (const node of lost) node.start();
    await until(
      'the end',
      () => lastAt('/alertmanager')?.status === 'resolved' && hasMail(/\[RESOLVED\] \S+ had no quorum/),
    );
    await survivor.admin('testAlerts', { receiver: 'mail', timeoutMs: ALERT_SEND_TIMEOUT_MS, testId: 'mail' });
    await until('the test', () => hasMail(/A test from/));

    // Alone, a node can call itself cut off from a leader only if it has asked the others at their client ports.
    const self = survivor.member.memberSlot;
    const links = isolateMember(
      self,
      lost.map(({ member }) => member.memberSlot),
    );
    await survivor.admin('injectFault', { faultId: 'f-alone001', fault: { kind: 'partition', links }, ttlMs: 60_000 });
    await until('a warning instead of an outage', async () => {
      const { alerts, believedLeader } = await survivor.sample();
      const kinds = alerts?.firing.map(({ key }) => key.split('/').slice(0, 2).join()).join(' ') ?? '';
      return (
        believedLeader === 0 && kinds.includes(`nodeDown,${survivor.member.nodeId}`) && !kinds.includes('writesStopped')
      );
    });
    const { certificate: cert, key } = await issueCertificate(cluster.authority, operatorLeafRequest(), Date.now());
    const to = { host: '127.0.0.1', port: survivor.member.clientPort, ca: cluster.authority.certificate };
    expect(await connect({ ...to, cert, key, ALPNProtocols: [VITALS_ALPN_PROTOCOL] }).toArray()).toEqual([]);
  },
);
