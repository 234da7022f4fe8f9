/** Removing a host from the fleet. */
import * as z from 'zod';
import { hostIdSchema } from '../model/model.ts';

export const hostRemovalSchema = z.object({
  hostId: hostIdSchema,
  /** The host is permanently gone. Forget it, along with any nodes on it that their clusters have already removed. */
  isGone: z.boolean().default(false),
  /** Must repeat the host's name if `isGone`, or if the host has nodes that this console does not know about. */
  confirmName: z.string().nullable().default(null),
});

export const hostRemovalPreviewSchema = z.object({
  /** Nodes that the host has, and this console does not know about: "node-2 of orders". */
  unlisted: z.array(z.string()),
  /** The host could not be asked. */
  isFromMemory: z.boolean(),
  /** `unlisted` and `isFromMemory` as sentences. */
  warnings: z.array(z.string()),
});
export type HostRemovalPreview = z.infer<typeof hostRemovalPreviewSchema>;
