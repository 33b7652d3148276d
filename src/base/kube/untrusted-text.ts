// Makes text from a Kubernetes object safe to put into a message.

const MAX_POD_ERROR_LENGTH = 1_000;

/**
 * Turns untrusted text into one line of at most 300 characters, without control or format characters. The result is not
 * escaped.
 */
export const toSanitizedLine = (untrustedText: string): string => sanitizeLine(untrustedText, 300);

/** A pod's error may be longer, because containerd repeats the image name several times before it gives the cause. */
export const toSanitizedPodError = (untrustedText: string): string => sanitizeLine(untrustedText, MAX_POD_ERROR_LENGTH);

const sanitizeLine = (untrustedText: string, maxLength: number): string => {
  const characters = [...untrustedText.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu, ' ').trim()];
  return characters.length <= maxLength ? characters.join('') : `${characters.slice(0, maxLength - 1).join('')}…`;
};
