/** A cluster's audit log on a simulated host, in the file that `audit-script.ts` writes. */
import { auditLogPathOf } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  changeAuditLog,
  type AuditLogReply,
  type AuditLogChange,
  type AuditLogLocation,
  readAuditLog,
  auditLogStateOf,
} from '../../../../electron/engine/changes/sharing/record/audit-script.ts';
import { MAX_AUDIT_LOG_BYTES } from '../../../../electron/engine/state/audit/pure/cluster-log.ts';
import { exclusive, type ScriptRun } from './script-run.ts';

export const read = exclusive(readAuditLog, exchange);
export const change = exclusive(changeAuditLog, exchange);

function exchange({ files }: ScriptRun, input: AuditLogLocation & { readonly change?: AuditLogChange }): AuditLogReply {
  const { place, nodeId, known, change: asked } = input;
  const node = place.node(nodeId);
  if (!files.exists(node.config)) return null;
  const bytes = Buffer.from(files.text(auditLogPathOf(node)) ?? '').subarray(0, MAX_AUDIT_LOG_BYTES);
  const state = auditLogStateOf(bytes.toString());
  if (asked && state.sha256 === known.sha256) {
    const text = asked.kind === 'append' ? bytes.toString() + asked.text : asked.text;
    files.write(auditLogPathOf(node), text);
    return { kind: 'written', state: auditLogStateOf(text), text: '' };
  }
  return auditLogStateOf(bytes.subarray(0, known.bytes).toString()).sha256 === known.sha256
    ? { kind: 'added', state, text: bytes.subarray(known.bytes).toString() }
    : { kind: 'other', state, text: bytes.toString() };
}
