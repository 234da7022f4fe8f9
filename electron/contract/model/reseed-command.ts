/** The commands that begin a cluster's next generation, with the arguments that identify a request. */
import * as z from 'zod';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';
import { restoreTargetSchema } from '../../../cluster-node/shared/contract/services/replay.ts';

/** How the operator has asked for a restore point. With it, the same words mean the same point later, on any console. */
export const restorePointRequestSchema = z.object({
  /** A time is absolute here. */
  target: restoreTargetSchema,
  /** The time as typed, such as "10m". */
  typed: z.string().optional(),
  /** The names of the backup destination and of the source cluster. */
  sources: z.array(z.string()),
});

export const reseedCommandSchema = z.discriminatedUnion('kind', [
  /** `file`: as the operator named it. `sha256`: of its snapshot, so that a copy counts as the same backup. */
  z.object({
    kind: z.literal('restore'),
    file: stringOf('name'),
    sha256: stringOf('safe'),
    revisionBump: z.number().int(),
    /** Only for a point-in-time restore, whose `file` is a description: the revision that it has reached. */
    revision: z.number().int().optional(),
    request: restorePointRequestSchema.optional(),
    /** The cluster becomes a standby of the source `file`, whose id is in `sha256`. */
    isStandby: z.literal(true).optional(),
  }),
  z.object({ kind: z.literal('undoRestore'), generation: z.number().int(), revisionBump: z.number().int() }),
  /** `without`: ids of the nodes that are left out. */
  z.object({ kind: z.literal('recover'), without: z.array(stringOf('name')) }),
]);
export type ReseedCommand = z.infer<typeof reseedCommandSchema>;

export function isSameReseedCommand(one: ReseedCommand, other: ReseedCommand): boolean {
  return identityOf(one) === identityOf(other);
}

function identityOf(command: ReseedCommand): string {
  if (command.kind === 'recover') return [command.kind, ...new Set(command.without.toSorted())].join();
  const source = command.kind === 'restore' ? command.sha256 : command.generation;
  return [command.kind, source, command.revisionBump].join();
}
