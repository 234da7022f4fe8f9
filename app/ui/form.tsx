import type { ComponentProps, SubmitEvent } from 'react';

/** A form that Enter submits. `isBusy`: an earlier submission is under way, so a second one is ignored. */
export function Form({ onSubmit, isBusy = false, ...form }: ComponentProps<'form'> & { isBusy?: boolean }) {
  const submit = (event: SubmitEvent<HTMLFormElement>) => {
    event.preventDefault();
    if (!isBusy) onSubmit?.(event);
  };
  return <form {...form} onSubmit={submit} />;
}
