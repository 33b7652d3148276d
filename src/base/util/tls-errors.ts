/**
 * Returns whose certificate a TLS connection failed on, or null for any other of Node's error codes. An alert comes from
 * the server, so it is about the client's certificate: https://www.rfc-editor.org/rfc/rfc8446#section-6.2
 */
export const findRejectedCertificate = (code: string): 'server' | 'client' | null => {
  if (code.includes('_ALERT_')) return /CERTIFICATE|UNKNOWN_CA/.test(code) ? 'client' : null;
  return /CERT|SIGNATURE/.test(code) ? 'server' : null;
};
