import type { ComponentProps } from 'react';
import { dialogNeeds } from '../route/needs.ts';
import { Button } from '../ui/button.tsx';
import { dialogWrites } from './dialog-writes.ts';
import { openClusterDialog } from './requests.ts';

interface Props extends ComponentProps<typeof Button> {
  readonly dialog: Parameters<typeof openClusterDialog>[0];
  readonly clusterId: string;
}

/** A small button that opens one of a cluster's dialogs. */
export function ClusterDialogButton({ dialog, clusterId, ...button }: Props) {
  const open = () => openClusterDialog(dialog, clusterId);
  return <Button needs={dialogNeeds[dialog]} size="sm" writes={dialogWrites[dialog]} onClick={open} {...button} />;
}
