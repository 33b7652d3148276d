// The selector of a metric that is read from the access log. It tells a later job how to read the same log.

export const ACCESS_LOG_METRIC_NAME = 'access log';

export interface AccessLogSelector {
  readonly container: string;
  /** True if stable logs the kubelet's probes. A ready pod without any request line then has no readable access log. */
  readonly logsProbes: boolean;
}

export const formatAccessLogSelector = ({ container, logsProbes }: AccessLogSelector): string =>
  `access_log{pod=~"{{pods}}", container="${container}"${logsProbes ? ', probes="logged"' : ''}}`;

export const parseAccessLogSelector = (selector: string): AccessLogSelector => ({
  container: / container="([a-z\d-]{1,63})"/.exec(selector)?.[1] ?? '',
  logsProbes: selector.includes(' probes="logged"'),
});
