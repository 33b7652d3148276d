const MAX_CLUSTER_NAME_LENGTH = 63;
const CLUSTER_NAME_PATTERN = /^[A-Za-z0-9](?:[A-Za-z0-9._/-]*[A-Za-z0-9])?$/;

/**
 * True if the text is a valid cluster name for reports. The names that cloud providers give to clusters and contexts
 * are accepted. The name appears in headlines, in commit status names and in a hidden line of the pull request comment.
 */
export const isClusterName = (text: string): boolean =>
  text.length <= MAX_CLUSTER_NAME_LENGTH && CLUSTER_NAME_PATTERN.test(text);

export const CLUSTER_NAME_RULE = `at most ${MAX_CLUSTER_NAME_LENGTH} letters, digits, \`-\`, \`_\`, \`.\` and \`/\`, starting and ending with a letter or digit`;

/** The maximum number of clusters in one release. It equals the job limit of a GitHub Actions matrix. */
export const MAX_CLUSTERS = 256;
