import { implement } from '@orpc/server';
import { auditCalls } from '../../../contract/audit.ts';
import type { Audit } from './audit.ts';

const os = implement(auditCalls);

/** `readHosts` takes the entries of other consoles. */
export function auditHandlers(audit: Audit, readHosts: () => Promise<unknown>) {
  return os.router({
    list: os.list.handler(async ({ input }) => {
      if (!input.isFromCopy) await readHosts();
      return audit.list(input);
    }),
  });
}
