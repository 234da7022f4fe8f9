/** A node's side of its alerts. Without receivers there is no thread and no timer. */
import { capacitySettingsSchema } from '../../shared/contract/cluster/cluster-settings.ts';
import { dirname, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { Logger } from 'pino';
import type { CrashHistory } from '../../monitoring/recorder/crash-history.ts';
import type { ClientServer } from '../../server/api/client-server.ts';
import {
  type AlertStatus,
  type AlertTestOutcome,
  DEFAULT_ALERT_AFTER_MS,
} from '../../shared/contract/services/alerts.ts';
import type { DutiesFile } from '../../shared/contract/services/duties.ts';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { proxyWithLoginOf } from '../../shared/contract/services/outbound.ts';
import type { BriefNodeSample } from '../../shared/contract/calls/sample.ts';
import type { DutiesFileMonitor } from '../../server/startup/duties-monitor.ts';
import type { LoadedNodeConfig } from '../../server/startup/load-config.ts';
import type { PeerLinks } from '../../server/loop/peer-links.ts';
import type { NodeMembership } from '../../server/members/membership.ts';
import { FallbackVitalsChannel } from './fallback-channel.ts';
import type { ConfigureAlertsMessage, FromAlertThread, AlertThreadData, ToAlertThread } from './thread-messages.ts';

export interface NodeAlertsDeps {
  readonly loaded: LoadedNodeConfig;
  readonly duties: DutiesFileMonitor;
  readonly membership: NodeMembership;
  readonly logger: Logger;
  readonly glance: () => BriefNodeSample;
  readonly crashes: Pick<CrashHistory, 'lastCrash' | 'lastExit'>;
  readonly links: Pick<PeerLinks, 'sendCall'>;
  readonly clients: Pick<ClientServer, 'onReportAsked'>;
}

const POLL_MS = 1000;
const START_AGAIN_MS = 30_000;
/** A thread that has not answered for this many polls is ended. Until then its messages pile up. */
const MAX_UNANSWERED = 120;
/** A report that is older than this many polls is not served. */
const FRESH_POLLS = 3;
const THREAD_LIMITS = { maxOldGenerationSizeMb: 64, maxYoungGenerationSizeMb: 4 };

export class NodeAlerts {
  /** undefined: there are no receivers. */
  status: AlertStatus | undefined;
  readonly #deps: NodeAlertsDeps;
  readonly #tests = new Map<number, (results: AlertTestOutcome[]) => void>();
  /** The last message that was logged about each receiver. */
  readonly #logged = new Map<string, string>();
  readonly #fallback: FallbackVitalsChannel;
  #gossip: string | null = null;
  #configured: ConfigureAlertsMessage | null = null;
  #worker: Worker | null = null;
  #timer: NodeJS.Timeout | undefined;
  #unanswered = 0;
  #lastTest = 0;
  #isClosed = false;

  constructor(deps: NodeAlertsDeps) {
    this.#deps = deps;
    this.#fallback = new FallbackVitalsChannel(deps);
    deps.clients.onReportAsked((socket) =>
      this.#fallback.answer(
        socket,
        this.#worker !== null && this.#unanswered <= FRESH_POLLS ? this.#gossip : null,
        (from, gossip) => this.#post({ kind: 'hear', from, gossip, way: 'clientPort' }),
      ),
    );
  }

  open(): void {
    this.#deps.duties.follow((file) => this.#configure(file));
  }

  close(): void {
    this.#isClosed = true;
    this.#configure(null);
  }

  hear(from: number, gossip: string): void {
    this.#post({ kind: 'hear', from, gossip, way: 'peerLink' });
  }

  /** Sends a test message to one receiver, or to all. With the id of an earlier call, only waits for that test. */
  test(receiver: string | null, testId: string): Promise<AlertTestOutcome[]> {
    if (this.#worker === null) return Promise.resolve([]);
    const id = ++this.#lastTest;
    this.#post({ kind: 'test', id, receiver, testId });
    return new Promise<AlertTestOutcome[]>((resolve) => this.#tests.set(id, resolve)).finally(() =>
      this.#tests.delete(id),
    );
  }

  #configure(file: DutiesFile | null): void {
    const settings = this.#isClosed ? undefined : file?.duties.alerts;
    clearTimeout(this.#timer);
    if (file && settings?.receivers.length) {
      this.#configured = {
        kind: 'configure',
        settings,
        secrets: file.secrets,
        proxy: proxyWithLoginOf(file),
        revision: file.duties.revision,
      };
      this.#post(this.#configured);
      this.#poll();
      return;
    }
    this.#configured = null;
    this.status = undefined;
    void this.#worker?.terminate();
    this.#worker = null;
  }

  #poll(): void {
    const configured = this.#configured;
    if (configured === null) return;
    const { afterMs = DEFAULT_ALERT_AFTER_MS } = configured.settings;
    this.#timer = setTimeout(() => this.#poll(), Math.min(POLL_MS, afterMs / 5)).unref();
    try {
      this.#worker ??= this.#start(configured);
    } catch (error) {
      return this.#onEnded(error);
    }
    if (++this.#unanswered > MAX_UNANSWERED) void this.#worker.terminate();
    else
      this.#post({
        kind: 'look',
        glance: this.#deps.glance(),
        lastCrash: this.#deps.crashes.lastCrash(),
        lastExit: this.#deps.crashes.lastExit(),
        members: this.#deps.membership.members,
      });
  }

  #post(message: ToAlertThread): void {
    this.#worker?.postMessage(message);
  }

  /** The node is shipped as one file, so the thread runs this same program. */
  #start(configured: ConfigureAlertsMessage): Worker {
    const { config, self, firstStartPath } = this.#deps.loaded;
    const workerData: AlertThreadData = {
      cluster: {
        clusterId: config.clusterId,
        name: config.clusterName,
        settings: capacitySettingsSchema.parse(config),
      },
      self,
      electionTimeoutMs: config.electionTimeoutMs,
      keptPath: join(dirname(firstStartPath), nodeLayout.alerts),
    };
    const options = { argv: ['alert-thread'], name: 'synod-alerts', workerData, resourceLimits: THREAD_LIMITS };
    const worker = new Worker(process.argv[1] ?? '', options);
    let cause: unknown;
    worker.on('message', (message: FromAlertThread) => worker === this.#worker && this.#take(message));
    worker.on('error', (error) => (cause = error));
    worker.on('exit', () => {
      for (const resolve of this.#tests.values()) resolve([]);
      if (worker === this.#worker) this.#onEnded(cause);
    });
    worker.unref();
    worker.postMessage(configured);
    this.#unanswered = 0;
    return worker;
  }

  #onEnded(cause: unknown): void {
    const reason = 'the alert thread exited and is restarting';
    this.#deps.logger.error({ err: cause }, reason);
    const receivers = this.#configured?.settings.receivers ?? [];
    this.status = {
      firing: [],
      failures: receivers.map(({ name }) => ({ receiver: name, sinceUnixMs: Date.now(), reason })),
    };
    this.#worker = null;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#poll(), START_AGAIN_MS).unref();
  }

  #take(message: FromAlertThread): void {
    const { membership, loaded, links, logger } = this.#deps;
    if (message.kind === 'tested') return this.#tests.get(message.id)?.(message.results);
    if (message.kind === 'looked') {
      this.#unanswered = 0;
      this.status = message.status;
      this.#gossip = message.gossip;
      for (const from of message.unheard)
        this.#fallback.ask(from, (gossip) => this.#post({ kind: 'hear', from, gossip, way: 'clientPort' }));
      for (const member of membership.slots)
        if (message.gossip !== null && member !== loaded.self.memberSlot)
          links.sendCall(member, { alerts: message.gossip });
      return;
    }
    const { receiver, subject, failure } = message;
    const text = failure === null ? `sent an alert to ${receiver}: ${subject}` : `cannot reach ${receiver}: ${failure}`;
    if (this.#logged.get(receiver) !== text) logger[failure === null ? 'info' : 'warn']({ event: 'alert' }, text);
    this.#logged.set(receiver, text);
  }
}
