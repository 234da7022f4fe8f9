import type { z } from 'zod';
import { type AdminCall, type AdminResult, adminCalls } from '../../shared/contract/calls/admin.ts';
import { callSocket } from '../supervisor/socket-call.ts';
import type { NodeFolder } from './node-folders.ts';

/** Calls a node on its admin socket; throws the same errors as callSocket. */
export function callNodeAdmin<C extends AdminCall>(
  folder: NodeFolder,
  request: { readonly call: C; readonly params: unknown; readonly timeoutMs: number },
): Promise<AdminResult<C>> {
  const result = adminCalls[request.call].result as unknown as z.ZodType<AdminResult<C>>;
  return callSocket({ socketPath: folder.adminSocket, result, ...request });
}
