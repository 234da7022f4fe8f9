import { implement } from '@orpc/server';
import { inventoryCalls } from '../../../contract/inventory.ts';
import { type InventoryParts, inventoryView } from './inventory-view.ts';

const os = implement(inventoryCalls);

export function inventoryHandlers(parts: InventoryParts) {
  return os.router({ readInventory: os.readInventory.handler(({ input }) => inventoryView(input, parts)) });
}
