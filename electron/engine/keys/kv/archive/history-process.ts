/** A running `synod-node history`, which holds a part of the archived history in memory. */
import { formatBytes } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type ArchivedHistoryJob,
  type ArchivedHistoryRequest,
  archivedHistoryAnswerSchema,
  archivedHistoryOutcomeSchema,
  type LoadedArchivedHistory,
} from '../../../../../cluster-node/shared/contract/services/archived-history.ts';
import type { UnusableReplayFile } from '../../../../../cluster-node/shared/contract/services/replay.ts';
import { errorOfGrpcStatus } from '../../../hosts/etcd/call-error.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import {
  type ReplayProgram,
  type ReplayObserver,
  spawnReplayProcess,
} from '../../../changes/generations/restore/point-in-time/replay-process.ts';

type Child = ReturnType<typeof spawnReplayProcess>;

export class ArchiveReaderProcess {
  /** `upTo` grows when changes are appended. */
  readonly loaded: LoadedArchivedHistory;
  readonly end: Child['end'];
  readonly closed: Child['closed'];
  readonly #ask: Child['ask'];

  constructor({ ask, end, closed }: Child, loaded: LoadedArchivedHistory) {
    [this.#ask, this.end, this.closed, this.loaded] = [ask, end, closed, loaded];
  }

  /** Like a call to a node. */
  unary(path: string, message: Uint8Array): Promise<Uint8Array> {
    return this.send({ kind: 'call', path, message: Buffer.from(message).toString('base64') });
  }

  async send(request: ArchivedHistoryRequest): Promise<Uint8Array> {
    const { code, message, upTo } = await this.#ask(request, archivedHistoryAnswerSchema);
    this.loaded.upTo = upTo;
    if (code === 0) return Buffer.from(message, 'base64');
    throw errorOfGrpcStatus({ 'grpc-status': String(code), 'grpc-message': message }, 'the archived log');
  }
}

export interface StartedArchiveReader {
  readonly kind: 'loaded';
  readonly history: ArchiveReaderProcess;
}

/** Throws FailureError `notReplayed`. */
export async function startArchiveReader(
  program: ReplayProgram,
  job: ArchivedHistoryJob,
  watch: ReplayObserver,
): Promise<StartedArchiveReader | UnusableReplayFile> {
  const child = spawnReplayProcess(program, 'history');
  const outcome = await child.ask(job, archivedHistoryOutcomeSchema, watch).catch(async (error: unknown) => {
    await child.end();
    throw error;
  });
  if (outcome.kind === 'loaded') return { kind: 'loaded', history: new ArchiveReaderProcess(child, outcome) };
  await child.end();
  if (outcome.kind !== 'tooLarge') return outcome;
  throw new FailureError({
    kind: 'notReplayed',
    message: `The database and the history of the selected keys need more than ${formatBytes(job.memory.maxBytes)} of memory on this computer.`,
    nextStep: 'Select fewer keys with a prefix or a pattern, or use a computer with more memory.',
  });
}
