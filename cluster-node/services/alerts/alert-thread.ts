/** The thread that evaluates and sends a node's alerts. It isolates the node from faulty receivers and libraries. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import { singleFlight } from '../../server/process/bounded.ts';
import {
  type AlertReceiver,
  receiverSecretNameOf,
  receiverTokenNameOf,
} from '../../shared/contract/services/alert-settings.ts';
import { type AlertTestOutcome, ALERT_SEND_TIMEOUT_MS } from '../../shared/contract/services/alerts.ts';
import { writeFileDurably } from '../../storage/files.ts';
import { Alerter } from './alerter.ts';
import type { AlertSendGuard, AlertSendFailure } from './dispatcher.ts';
import { deliverAlerts } from './deliver.ts';
import { type AlertItem, alertItemOf, type AlertSender, alertSubject, testAlertItem } from './message.ts';
import { nodeVitalsOf } from './report.ts';
import type { ConfigureAlertsMessage, FromAlertThread, AlertThreadData, ToAlertThread } from './thread-messages.ts';

/** How long the results of a test can still be asked for. */
const TEST_KEPT_MS = 60_000;

export async function runAlertThread(): Promise<number> {
  const parent = parentPort;
  if (parent === null) throw new Error('this command runs only as a thread of a node');
  const data = workerData as AlertThreadData;
  const kept = await readFile(data.keptPath, 'utf8').catch(() => null);
  const thread = new AlertThread(data, kept, (message) => parent.postMessage(message));
  parent.on('message', (message: ToAlertThread) => thread.take(message));
  await once(parent, 'close');
  return 0;
}

export class AlertThread {
  readonly #data: AlertThreadData;
  readonly #post: (message: FromAlertThread) => void;
  readonly #alerter: Alerter;
  #configured: Omit<ConfigureAlertsMessage, 'kind' | 'revision'> = {
    settings: { receivers: [], silences: [] },
    secrets: {},
  };
  #keptVersion: string;
  /** Keyed by the test's id and the receiver. */
  readonly #tests = new Map<string, Map<string, Promise<AlertTestOutcome>>>();

  // One write at a time, so that writes do not pile up on a hanging disk.
  readonly keep = singleFlight(async () => {
    const { version, text } = this.#alerter.kept;
    if (version === this.#keptVersion) return;
    await writeFileDurably(this.#data.keptPath, Buffer.from(text()));
    this.#keptVersion = version;
  });

  constructor(data: AlertThreadData, kept: string | null, post: (message: FromAlertThread) => void) {
    this.#data = data;
    this.#post = post;
    this.#alerter = new Alerter({
      cluster: data.cluster,
      self: data.self.memberSlot,
      kept,
      send: (receiver, notices, maySend) =>
        this.#send(
          receiver,
          notices.map((notice) => alertItemOf(notice, this.#sender)),
          maySend,
        ),
    });
    this.#keptVersion = this.#alerter.kept.version;
  }

  take(message: ToAlertThread): void {
    switch (message.kind) {
      case 'configure':
        this.#configured = message;
        return this.#alerter.configure(message.settings, message.revision);
      case 'hear':
        return this.#alerter.hear(message.from, message.gossip, message.way);
      case 'look':
        return this.#poll(message);
      case 'test':
        return void this.#test(message);
    }
  }

  get #sender(): AlertSender {
    const { cluster, self } = this.#data;
    const { consoleUrl } = this.#configured.settings;
    return { clusterId: cluster.clusterId, cluster: cluster.name, node: self.name, consoleUrl };
  }

  #poll({ glance, lastCrash, lastExit, members }: Extract<ToAlertThread, { kind: 'look' }>): void {
    const monotonicMs = performance.now();
    const vitals = { ...nodeVitalsOf(glance, this.#data.electionTimeoutMs), lastCrash, lastExit };
    const gossip = this.#alerter.poll({ monotonicMs, unixMs: Date.now(), vitals, members });
    this.#post({ kind: 'looked', gossip, status: this.#alerter.status, unheard: this.#alerter.unheard });
    // On a full disk alerts continue from memory, and the next poll tries again.
    this.keep().catch(() => undefined);
  }

  async #test({ id, testId, receiver: only }: Extract<ToAlertThread, { kind: 'test' }>): Promise<void> {
    const tests = this.#tests.get(testId) ?? this.#beginTest(testId, only);
    const late = sleep(ALERT_SEND_TIMEOUT_MS, { failure: 'no response yet', cause: 'waiting' } as const, {
      ref: false,
    });
    const results = [...tests].map(async ([receiver, test]) => ({ receiver, ...(await Promise.race([test, late])) }));
    this.#post({ kind: 'tested', id, results: await Promise.all(results) });
  }

  #beginTest(testId: string, only: string | null) {
    const receivers = this.#configured.settings.receivers.filter(({ name }) => only === null || name === only);
    const tests = new Map(receivers.map((receiver) => [receiver.name, this.#sendTest(receiver)]));
    this.#tests.set(testId, tests);
    void Promise.all(tests.values()).then(() => setTimeout(() => this.#tests.delete(testId), TEST_KEPT_MS).unref());
    return tests;
  }

  async #sendTest(receiver: AlertReceiver): Promise<AlertTestOutcome> {
    if (receiver.kind === 'heartbeat' && !this.#alerter.isServed)
      return { receiver: receiver.name, failure: 'heartbeats are not sent while clients are not served' };
    const failure = await this.#send(receiver, [testAlertItem(this.#sender, Date.now())]);
    this.#alerter.noteTest(receiver.name, failure);
    return { receiver: receiver.name, failure: failure?.reason ?? null, cause: failure?.cause };
  }

  async #send(
    receiver: AlertReceiver,
    items: readonly AlertItem[],
    maySend?: AlertSendGuard,
  ): Promise<AlertSendFailure | null> {
    const { secrets, proxy } = this.#configured;
    const [secret, token] = [secrets[receiverSecretNameOf(receiver)], secrets[receiverTokenNameOf(receiver)]];
    const failure = await deliverAlerts({ receiver, secret, token, proxy, items, sender: this.#sender, maySend });
    if (failure !== null || items.length > 0)
      this.#post({
        kind: 'sent',
        receiver: receiver.name,
        subject: alertSubject(items),
        failure: failure?.reason ?? null,
      });
    return failure;
  }
}
