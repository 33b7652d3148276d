// The most that is read from another server. Each limit also ends a response that would never end.

const MIB = 1024 * 1024;

/** The limit for Prometheus or a metrics vendor that is reached by URL, and the HTTP client's default. */
export const MAX_HTTP_RESPONSE_BYTES = 16 * MIB;
/** The limit for a metric's `url`, unless it is a `service://` address. */
export const MAX_WEB_RESPONSE_BYTES = 2 * MIB;
/** The limit for a pod's metrics endpoint, whether it is scraped directly or through the API server. */
export const MAX_SCRAPE_BODY_BYTES = 2 * MIB;
/** The limit for the recent lines of a container's log. */
export const MAX_RECENT_LOG_BYTES = 2 * MIB;
/**
 * The limit for one response or watch event of the API server, which includes a `service://` address. Only an
 * unrealistic response exceeds it, such as a list page of 500 objects of 1 MiB each.
 */
export const MAX_API_RESPONSE_BYTES = 64 * MIB;
/**
 * The most pages of one list, with up to 500 objects each. A cluster is designed for at most 150,000 pods:
 * https://kubernetes.io/docs/setup/best-practices/cluster-large/
 */
export const MAX_LIST_PAGES = 400;

export const describeResponseOverLimit = (maxBytes: number): string =>
  `the response is larger than ${maxBytes / MIB} MiB`;
