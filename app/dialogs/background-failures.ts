/**
 * Changes that failed after their dialog was closed. They are not operations, but the tray shows them until dismissed.
 */
import { type MutationOptions, useMutation } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { createStore } from '../state/store.ts';

export interface BackgroundFailure {
  readonly id: number;
  /** What was tried, such as "Delete the key a". */
  readonly title: string;
  readonly clusterName: string | undefined;
  readonly error: Error;
}

/** Newest first. */
export const backgroundFailures = createStore<readonly BackgroundFailure[]>([]);

let lastId = 0;

function showLateFailure(failure: Omit<BackgroundFailure, 'id'>): void {
  backgroundFailures.set([{ ...failure, id: ++lastId }, ...backgroundFailures.get()]);
}

export function dismissBackgroundFailure(id: number): void {
  backgroundFailures.set(backgroundFailures.get().filter((one) => one.id !== id));
}

export type ChangeLabel = Pick<BackgroundFailure, 'title' | 'clusterName'>;

/**
 * The call behind a `ChangeDialog`. It continues if the dialog is closed. `onSuccess` and `onError` run only while the
 * dialog is open, because another may be open later. `onSettled` always runs.
 */
export function useChangeMutation<T, V extends ChangeLabel>(options: MutationOptions<T, Error, V>) {
  const [isOpen] = useState(() => createStore(true));
  useEffect(() => {
    isOpen.set(true);
    return () => isOpen.set(false);
  }, [isOpen]);
  return useMutation(dialogMutationOptions(isOpen.get, options));
}

export function dialogMutationOptions<T, V extends ChangeLabel>(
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
