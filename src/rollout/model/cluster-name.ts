const LONGEST = 63;
const FORM = /^[A-Za-z0-9](?:[A-Za-z0-9._/-]*[A-Za-z0-9])?$/;

/**
 * A cluster's name in reports. It appears in headlines, in a hidden line of a comment and in the name of a commit status.
 * Names that clouds give their clusters and contexts fit.
 */
export const isClusterName = (text: string): boolean => text.length <= LONGEST && FORM.test(text);

export const CLUSTER_NAME_RULE = `at most ${LONGEST} letters, digits, \`-\`, \`_\`, \`.\` and \`/\`, starting and ending with a letter or digit`;

/** Of one release: as many as a matrix can have jobs. */
export const MOST_CLUSTERS = 256;
