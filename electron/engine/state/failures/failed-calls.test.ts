import { createRouterClient, implement, os } from '@orpc/server';
import { expect, it } from 'vitest';
import * as z from 'zod';
import { installValidationMessages } from '../../../../cluster-node/shared/contract/common/validation-messages.ts';
import { changeCalls } from '../../../contract/change-kinds.ts';
import { failureMiddleware } from './failed-calls.ts';

installValidationMessages();

const calls = { preview: changeCalls.preview };
const preview = implement(calls).preview.handler(() => {
  throw new Error('The input was not refused.');
});
const client = createRouterClient(implement(calls).use(failureMiddleware).router({ preview }), { context: {} });

it('an API call with invalid input fails with each wrong field and its rule, and does not repeat the given values', async () => {
  const request = {
    kind: 'clusterCreate' as const,
    name: 'Orders_2',
    hostIds: ['h-00000001'],
    peerPort: 99_999,
    clientPort: null,
  };
  await expect(client.preview(request)).rejects.toMatchObject({
    code: 'FAILED',
    data: {
      kind: 'badInput',
      message:
        'The input is not valid. name: use up to 32 lower-case letters, digits and hyphens; peerPort: it must be at most 65,535.',
      nextStep: 'Nothing was changed. Correct the input, then try again.',
    },
  });
});

it('an API validation error names an invalid entry of a list by its index', async () => {
  const request = {
    kind: 'clusterCreate' as const,
    name: 'orders',
    hostIds: ['h-00000001', 'alpha'],
    peerPort: null,
    clientPort: null,
  };
  await expect(client.preview(request)).rejects.toMatchObject({
    data: { message: 'The input is not valid. hostIds.1: a host ID is "h-" followed by 8 letters or digits.' },
  });
});

it('a validation rule without a message of its own gets a generic message', async () => {
  const input = z.object({ id: z.string().regex(/^a$/), name: z.string().min(1) });
  const call = os.input(input).handler(() => null);
  const other = createRouterClient(os.use(failureMiddleware).router({ call }), { context: {} });
  await expect(other.call({ id: 'b', name: '' })).rejects.toMatchObject({
    data: { message: 'The input is not valid. id: it has the wrong format; name: it is empty.' },
  });
});
