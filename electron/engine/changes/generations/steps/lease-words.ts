/** The warning about leases in the preview of a change that discards writes. */
export const LEASES_END_WARNING =
  'Existing leases cannot be renewed: clients are told that their leases have expired, and the attached keys expire with them. A lock whose key is reverted is released immediately, so it can have a second holder until the first holder tries to renew its lease.';
