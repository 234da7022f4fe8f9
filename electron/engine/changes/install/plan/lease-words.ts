/** What the previews say of leases when writes are taken back. */
export const LEASES_END =
  'No lease from before can be renewed: its client is told that it has ended, and its keys expire with it. A lock whose key is taken back is free at once, so it can have a second holder until the first tries to renew its lease.';
