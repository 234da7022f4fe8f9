import { keepPreviousData, useQuery, type UseQueryResult } from '@tanstack/react-query';
import type { AuditEntry, AuditQuery } from '../../../electron/contract/state/audit.ts';
import { useOperations } from '../../live/operations.ts';
import { engineCalls, refetchOnChange } from '../../state/calls.ts';

/** The polling interval. The engine sends no notification for the operations of other consoles. */
const ASK_AGAIN_MS = 5000;

/** Audit entries, newest first. Requested again whenever an operation starts or ends. */
export function useAudit(question: AuditQuery): UseQueryResult<AuditEntry[]> {
  const newest = useOperations().map(({ operationId, endedAtUnixMs }) => `${operationId} ${endedAtUnixMs}`);
  return useQuery(
    refetchOnChange(
      newest.join(),
      engineCalls.audit.list.queryOptions({
        input: { ...question, isFromCopy: true },
        placeholderData: keepPreviousData,
        refetchInterval: ASK_AGAIN_MS,
      }),
    ),
  );
}
