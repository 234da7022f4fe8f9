import { MutationObserver, QueryClient } from '@tanstack/react-query';
import { expect, it, onTestFinished } from 'vitest';
import { dismissBackgroundFailure, backgroundFailures, dialogMutationOptions } from './background-failures.ts';

const change = { title: 'Delete the key a', clusterName: 'orders' };
const error = new Error('no majority');

it.for([
  { isClosed: false, fails: false, called: ['success', 'settled'], shown: [] },
  { isClosed: false, fails: true, called: ['error', 'settled'], shown: [] },
  { isClosed: true, fails: false, called: ['settled'], shown: [] },
  { isClosed: true, fails: true, called: ['settled'], shown: [{ ...change, error }] },
])('a closed dialog reports failure (closed $isClosed, fails $fails)', async ({ isClosed, fails, called, shown }) => {
  onTestFinished(() => backgroundFailures.get().forEach(({ id }) => dismissBackgroundFailure(id)));
  const calls: string[] = [];
  let isOpen = true;
  const options = dialogMutationOptions<void, typeof change>(() => isOpen, {
    gcTime: Infinity,
    mutationFn: () => (fails ? Promise.reject(error) : Promise.resolve()),
    onSuccess: () => calls.push('success'),
    onError: () => calls.push('error'),
    onSettled: () => calls.push('settled'),
  });
  const sent = new MutationObserver(new QueryClient(), options).mutate(change);
  isOpen = !isClosed;
  await Promise.allSettled([sent]);
  expect(calls).toEqual(called);
  expect(backgroundFailures.get()).toMatchObject(shown);
});
