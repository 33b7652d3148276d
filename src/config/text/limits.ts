// The limits on the config file, on inputs in YAML, and on queries.

export const MAX_CONFIG_FILE_KIB = 256;

/** The size limit for any YAML text, such as the `metrics` input. */
export const MAX_YAML_KIB = 512;

/** The limit on nested lists and maps. An alias counts as one more level. */
export const MAX_YAML_DEPTH = 30;

/** The limit on values after aliases are expanded, which can turn a small text into a huge document. */
export const MAX_YAML_NODES = 20_000;

/** The limit on the characters of one query, in PromQL or in the language of `store`. */
export const MAX_QUERY_LENGTH = 10_000;

/** The limit on nested parentheses and brackets in one query. */
export const MAX_QUERY_DEPTH = 100;
