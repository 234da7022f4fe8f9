/** Changes that failed after their dialog was closed. They are no operations, but the tray shows them until dismissed. */
import { type MutationOptions, useMutation } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { createStore } from '../state/store.ts';

export interface LateFailure {
  readonly id: number;
  /** What was tried, such as "Delete the key a". */
  readonly title: string;
  readonly clusterName: string | undefined;
  readonly error: Error;
}

/** Newest first. */
export const lateFailures = createStore<readonly LateFailure[]>([]);

let lastId = 0;

function showLateFailure(failure: Omit<LateFailure, 'id'>): void {
  lateFailures.set([{ ...failure, id: ++lastId }, ...lateFailures.get()]);
}

export function dismissLateFailure(id: number): void {
  lateFailures.set(lateFailures.get().filter((one) => one.id !== id));
}

export type NamedChange = Pick<LateFailure, 'title' | 'clusterName'>;

/**
 * The call behind a `ChangeDialog`. It continues if the dialog is closed. `onSuccess` and `onError` run only while the
 * dialog is open, because another may be open later. `onSettled` always runs.
 */
export function useChange<T, V extends NamedChange>(options: MutationOptions<T, Error, V>) {
  const [isOpen] = useState(() => createStore(true));
  useEffect(() => {
    isOpen.set(true);
    return () => isOpen.set(false);
  }, [isOpen]);
  return useMutation(whileOpen(isOpen.get, options));
}

export function whileOpen<T, V extends NamedChange>(
  isOpen: () => boolean,
  options: MutationOptions<T, Error, V>,
): MutationOptions<T, Error, V> {
  return {
    ...options,
    onSuccess: (...ended) => (isOpen() ? options.onSuccess?.(...ended) : undefined),
    onError: (error, sent, ...rest) =>
      isOpen()
        ? options.onError?.(error, sent, ...rest)
        : showLateFailure({ title: sent.title, clusterName: sent.clusterName, error }),
  };
}
