/** A node that exits tells its peers why, because they send the alert and would otherwise see only a closed port. */
import * as z from 'zod';
import { type NodeExitDetails, nodeExitDetailsSchema } from '../../shared/contract/common/error-kinds.ts';
import { nodeExitCodes, noRestartExitCodes } from '../../shared/contract/common/exit-codes.ts';
import { tryParseJson } from '../../shared/contract/common/parse-json.ts';
import { causeCatalog, causeOfExit } from '../../shared/judgement/causes/catalog.ts';
import type { NodeEvidence } from '../../shared/judgement/evidence.ts';

const noticeSchema = z.object({ exit: nodeExitDetailsSchema });

/** A notice travels in place of the node's report. A peer that cannot read it ignores it. */
export const formatExitNotice = (exit: NodeExitDetails) => JSON.stringify({ exit });

/** null: the text is no notice. */
export const parseExitNotice = (text: string) => tryParseJson(noticeSchema, text)?.exit ?? null;

/** A node that fails at every start repeats its notice within this time. */
export const EXIT_NOTICE_FRESH_MS = 60_000;

export function absenceAfterNotice(
  name: string,
  exit: NodeExitDetails,
): Pick<NodeEvidence, 'absence' | 'absenceText' | 'exit'> {
  const { exitReason } = exit;
  // A stop is no cause: it may be the first half of a restart.
  if (exitReason === 'stopped')
    return { absence: 'exited', absenceText: `${name} shut down on request and has not returned.` };
  const phrase = causeCatalog[causeOfExit({ exitReason })].exits?.[exitReason] ?? 'exited with an error';
  const staysDown = Object.entries(nodeExitCodes).some(
    ([one, code]) => one === exitReason && noRestartExitCodes.has(code),
  );
  return { absence: 'exited', absenceText: `${name} ${phrase}.`, exit: { ...exit, isRestarting: !staysDown } };
}
