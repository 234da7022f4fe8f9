/** ssh2's algorithms, which depend on the runtime's cryptography library. */
declare module 'ssh2/lib/protocol/constants.js' {
  import type { CipherAlgorithm, KexAlgorithm, MacAlgorithm } from 'ssh2';

  const constants: Record<`${'DEFAULT' | 'SUPPORTED'}_KEX`, KexAlgorithm[]> &
    Record<`${'DEFAULT' | 'SUPPORTED'}_CIPHER`, CipherAlgorithm[]> &
    Record<`${'DEFAULT' | 'SUPPORTED'}_MAC`, MacAlgorithm[]> & { COMPAT: { IMPLY_RSA_SHA2_SIGALGS: number } };
  export default constants;
}
