/** Runs the real work of a standby in a simulated node. It has a process of its own, which tells who calls a source. */
import { type OpenNote, serviceSummaryOf, startStandby } from '../../../../cluster-node/main/start-standby.ts';
import type { NodeMembership } from '../../../../cluster-node/server/members/membership.ts';
import type { NodeStandby } from '../../../../cluster-node/services/standby/node-standby.ts';
import type { ClientServiceReport } from '../../../../cluster-node/shared/contract/clients/serving.ts';
import { VirtualProcess } from '../virtual/virtual-time.ts';
import type { Certificates } from './certificates.ts';
import { type Installed, jsonAt } from './data-folder.ts';
import { Duties } from './duties.ts';
import type { Revocations } from './revocations.ts';
import { callersOfSources, type SourceCaller } from './source-connection.ts';

const FREEZING = { isClosed: true, freeze: 'replaced', awaitsSuccessor: false } as const;

type Parts = Parameters<typeof startStandby>[0];
type Running = Parameters<typeof startStandby>[1];

interface Deps extends SourceCaller, Pick<Running, 'port' | 'loop' | 'links'>, Pick<Parts, 'logger'> {
  readonly node: Installed;
  readonly membership: NodeMembership;
  readonly certificates: () => Certificates;
  readonly revocations: Revocations;
}

export class StandbyWork {
  readonly duties: Duties;
  readonly #process = new VirtualProcess();
  readonly #parts: Parts;
  readonly #port: Deps['port'];
  readonly #real: NodeStandby;

  constructor(deps: Deps) {
    const { node, certificates, revocations, port } = deps;
    const { files, dataDir } = node;
    const duties = (this.duties = new Duties(node, this.#process));
    this.#port = port;
    this.#parts = {
      ...deps,
      loaded: {
        ...node,
        dutiesPath: duties.path,
        get peerTls() {
          return certificates().peer;
        },
        get clientTls() {
          const { client, trust } = certificates();
          return client && { ...client, trust };
        },
      },
      duties,
    };
    const openNote: OpenNote = (name, schema) => ({
      readSync: () => schema.safeParse(jsonAt(files, `${dataDir}/${name}`)).data ?? null,
      write: async (note) =>
        this.#process.isAlive ? files.write(`${dataDir}/${name}`, JSON.stringify(note)) : undefined,
    });
    callersOfSources.set(this.#process, deps);
    const running: Running = { ...deps, revocations: { add: async (more) => revocations.add(more) }, limit() {} };
    this.#real = startStandby(this.#parts, running, openNote);
  }

  readonly hear: NodeStandby['hear'] = (note) => this.#real.hear(note);
  readonly holdsLease: NodeStandby['holdsLease'] = (id) => this.#process.run(() => this.#real.holdsLease(id));
  readonly promote: NodeStandby['promote'] = (...given) => this.#process.run(() => this.#real.promote(...given));

  serviceSummary() {
    return serviceSummaryOf(this.#parts);
  }

  /** As in the report of server/clients/serving-monitor.ts. */
  role(): Partial<ClientServiceReport> {
    const { isClosed, freeze, awaitsSuccessor } = this.#port.isFreezing ? FREEZING : this.#port.machine.admin;
    const standby = this.#real.report();
    return {
      ...(standby && { standby }),
      ...(freeze && { freeze }),
      ...(isClosed && { servedMsAgo: null }),
      ...(awaitsSuccessor && { successorSilentMs: Math.round(performance.now() - this.#port.standbyCalledAtMs) }),
    };
  }

  close(): void {
    this.#process.kill();
    this.#real.close();
  }
}
