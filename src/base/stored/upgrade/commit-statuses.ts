// The statuses that commits f5f15e8 and 8f64e29 wrote stay on their commits, and the status page reads their text.

/** Returns a commit status's description, without its Deployment prefix, in the words that are parsed today. */
export const upgradeStatusText = (text: string): string => text.replace(/^going back\b/, 'rolling back');
