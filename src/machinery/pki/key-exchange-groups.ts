/**
 * TLS key exchange groups, in the preference order of Go's servers and clients. A star marks a group for which the
 * client sends a key share up front; a question mark, one that an OpenSSL build may lack.
 *
 * Node's default order prefers P-384 to X25519. P-384 is more than ten times as expensive, and a client that sent only
 * an X25519 key share has to restart the handshake.
 */
export const KEY_GROUPS = '?*X25519MLKEM768:?*X25519:P-256:P-384:P-521'
