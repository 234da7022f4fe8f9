import { oc } from '@orpc/contract';
import { failureSchema } from './model.ts';

/** Every failed call reports this error, with host, command, cause and next step. */
export const call = oc.errors({
  FAILED: { message: 'The engine could not complete the request', data: failureSchema },
});
