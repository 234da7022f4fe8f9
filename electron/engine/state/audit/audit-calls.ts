import { implement } from '@orpc/server';
import { auditCalls } from '../../../contract/audit.ts';
import type { Audit } from './audit.ts';

const os = implement(auditCalls);

export function auditHandlers(audit: Audit) {
  return os.router({ list: os.list.handler(({ input }) => audit.list(input)) });
}
