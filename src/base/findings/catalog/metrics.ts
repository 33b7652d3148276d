import { defineErrorRule, defineNoteRule, defineWarningRule, type FindingDefinition } from './rule.ts';

export const METRICS_CATALOG = {
  'metrics-provider-unreachable': defineErrorRule(
    'metrics-unreachable',
    'The metrics provider did not answer, or rejected the credentials. Check its address, headers and authentication.',
  ),
  'metrics-duplicate-name': defineErrorRule(
    'invalid-config',
    'Two metrics have the same name once the presets are resolved. Give the preset another `name`.',
  ),
  'metrics-low-traffic': defineWarningRule(
    'metric-no-data',
    'Stable has no users, or too few for the analysis, so the release would be rolled back. Generate requests with `load`, and set `on-no-data: ignore`. With a few users, a longer `interval` also helps.',
  ),
  'metrics-no-history': defineWarningRule(
    'metric-no-data',
    'The provider has no history of stable, so the analysis learns how bursty failures are during the steps. A rollback takes a few more failures until then.',
  ),
  'metrics-provider-delay': defineWarningRule(
    'metric-invalid',
    "The provider's newest data is older than its `delay` setting, so steps take longer than planned. Raise `delay` in `store-settings`.",
  ),
  'logs-no-split': defineErrorRule(
    'invalid-config',
    '`preset: logs` is set, but no step has a weight between 0 and 100%, so the two versions never work side by side. Add such a step, or remove the preset.',
  ),
  'logs-unreadable': defineErrorRule(
    'metrics-unreachable',
    "`preset: logs` is set, but the API server does not return stable's log. Check that `kubectl logs` works with the same credentials.",
  ),
  'logs-only': defineWarningRule(
    'metric-no-data',
    'Only logged errors are analysed, so a broken canary that gets no requests is promoted. Add an access log, `load` or request metrics.',
  ),
  'logs-empty': defineWarningRule(
    'metric-no-data',
    "`preset: logs` is set, but stable's log is empty. The analysis sees only what the app writes to stdout and stderr.",
  ),
  'query-rejected': defineErrorRule(
    'metric-invalid',
    'The provider rejects the query, or its result is not of the type that the metric needs. Try the query in the provider, with the placeholders filled in for stable.',
  ),
  'query-no-data': defineErrorRule(
    'metric-not-found',
    'A query or selector returns nothing for stable. Check the metric name and the labels, and that stable is scraped and gets traffic. Where a threshold suggests that stable fails every request, `allow: failing-stable` accepts that.',
  ),
  'query-several-series': defineErrorRule(
    'metric-invalid',
    'The query returns several series where one number is needed. Aggregate them.',
  ),
  'query-nan': defineWarningRule(
    'metric-not-found',
    'The query returns NaN or infinity for stable, which counts as no data. A ratio or quantile needs traffic during the rollout.',
  ),
  'query-too-few-samples': defineErrorRule(
    'metric-not-found',
    "Stable's pods were scraped only once, and a rate needs two samples. Run again after a few scrapes.",
  ),
  'query-range-too-short': defineErrorRule(
    'metric-not-found',
    'A range is shorter than two scrape intervals, so a rate over it is empty. Use `[{{window}}]`.',
  ),
  'query-empty-result': defineErrorRule(
    'metric-not-found',
    'All selectors have series, but the expression drops them. Check that both sides of an operator have the same labels, and that no comparison filters the value.',
  ),
  'query-failures-only': defineWarningRule(
    'metric-no-data',
    'A selector matches only failures, so the query has no value for a canary that never fails. Add `or vector(0)`.',
  ),
  'query-needs-prometheus': defineErrorRule(
    'metric-invalid',
    '`scrape` reads counters and cannot evaluate an expression. Add `prometheus`, or use `requests` and `failures`.',
  ),
  'query-stable-beyond-threshold': defineWarningRule(
    'metric-failed',
    'Stable itself violates `min` or `max`, so an identical canary would be rolled back. Check the threshold and its unit.',
  ),
  'query-stable-zero': defineWarningRule(
    'metric-no-data',
    "Stable's value is 0, so `max-increase` has no baseline. Add `max`, or use `requests` and `failures`.",
  ),
  'query-unusual-gate': defineErrorRule(
    'invalid-config',
    "Stable's value suggests that the threshold has the wrong unit or direction, or that the query selects the wrong series. Correct it, or accept it with `allow: unusual-gate`.",
  ),
  'selector-unknown-metric': defineWarningRule(
    'metric-not-found',
    'A selector names a metric that does not exist yet, and counts nothing until it does. Check the name.',
  ),
  'selector-unknown-label': defineErrorRule(
    'metric-not-found',
    "A selector needs a label that stable's series do not have, so it would miss every failure. Use a label that they have, or `allow: unseen-series` if it appears with the first failure.",
  ),
  'selector-unknown-value': defineErrorRule(
    'metric-not-found',
    'A selector needs a label value that no series has. It is an error where the value can never appear, such as `5xx` in a label of status codes. Correct the value, or accept it with `allow: unseen-series`.',
  ),
  'selector-keeps-failures': defineErrorRule(
    'metric-not-found',
    'A negative matcher such as `code!~"5.."` excludes nothing, so every failure counts as a success. Use the label and spelling of the series, or `allow: unseen-series`.',
  ),
  'selector-keeps-successes': defineErrorRule(
    'metric-not-found',
    'A negative matcher such as `status!="OK"` excludes no success, so every request counts as a failure. Use the spelling of the series, or `allow: unseen-series`.',
  ),
  'counter-is-gauge': defineErrorRule(
    'metric-invalid',
    '`requests`, `failures` or `histogram` selects a gauge or a recorded rate. Select the counters, or use `query`. `allow: not-a-counter` accepts the series.',
  ),
  'counter-all-failures': defineErrorRule(
    'metric-invalid',
    "The selectors count nearly all of stable's requests as failures, so no canary could be worse. Correct `failures`, or use `allow: failing-stable` to release a fix for a stable that really fails.",
  ),
  'counter-several-workers': defineErrorRule(
    'metric-invalid',
    'Several worker processes share one metrics port, so their counters are not analysed. It is a warning if the router or an access log counts the requests. Export the sum of all workers. `allow: counter-several-workers` releases without that metric.',
  ),
  'counter-decreases': defineErrorRule(
    'metric-invalid',
    "A web endpoint's counters fell between two requests, as happens behind a load balancer. Return the total of all pods, or use `scrape`.",
  ),
  'counter-no-failures': defineWarningRule(
    'metric-invalid',
    "`failures` found nothing in stable's recent history. If it never matches, every release succeeds. Test it on a period with errors.",
  ),
  'counter-running-total': defineWarningRule(
    'metric-invalid',
    '`requests` rises in every time bucket, as a running total does, so requests would be counted repeatedly. Query the increase per bucket.',
  ),
  'counter-fractions': defineWarningRule(
    'metric-invalid',
    '`requests` returns fractions, as a rate or an average does. Query the number of requests.',
  ),
  'histogram-missing-buckets': defineErrorRule(
    'metric-invalid',
    '`histogram` does not select the buckets of a classic histogram, including `le="+Inf"` and a finite bound. Select all its `_bucket` series.',
  ),
  'histogram-unknown-bound': defineErrorRule(
    'metric-invalid',
    '`bound` is not a bucket boundary of the histogram. Use one of its boundaries, in its unit.',
  ),
  'histogram-max-unreachable': defineErrorRule(
    'metric-invalid',
    "`max` is at or above the histogram's last finite bucket, so the quantile can never exceed it. Lower `max` or add buckets. `allow: unseen-series` accepts it where the new version adds them.",
  ),
  'preset-unknown': defineErrorRule(
    'invalid-config',
    'There is no preset of this name. Use one of those listed, or `auto`.',
  ),
  'preset-cannot-separate': defineErrorRule(
    'invalid-config',
    "The preset's series do not distinguish canary from stable in this setup. Use the pods' own metrics, such as `preset: http` or `preset: otel`.",
  ),
  'preset-no-data': defineErrorRule(
    'metric-not-found',
    "The provider has none of the preset's series for stable. Check that stable is scraped and gets requests, or set `requests` and `failures`.",
  ),
  'preset-no-status': defineErrorRule(
    'metric-not-found',
    "The preset's request counter exists, but has no status that shows failures. Set `requests` and `failures`.",
  ),
  'preset-ambiguous-counter': defineErrorRule(
    'metric-not-found',
    '`preset: auto` found counters with a status, but cannot distinguish incoming from outgoing requests. Name the counter in `requests` and `failures`.',
  ),
  'preset-auto-selected': defineNoteRule(
    'metric-not-found',
    '`preset: auto` chose a preset or a counter, and may choose another next time. Set it in `metrics` to pin it.',
  ),
  'preset-hides-errors': defineWarningRule(
    'metric-not-found',
    "The router counts some failed responses as something else, because of error pages, retries or gRPC. Use the application's metrics.",
  ),
  'preset-misses-requests': defineWarningRule(
    'metric-not-found',
    "The router's metrics leave out some requests, such as those for a wildcard host. A fault that hits only those goes unnoticed. The message names the fix.",
  ),
  'preset-one-protocol': defineWarningRule(
    'metric-not-found',
    'The routes carry HTTP and gRPC, and the preset covers only one of them. Add a metric for the other.',
  ),
  'preset-no-latency': defineErrorRule(
    'metric-not-found',
    'The preset found no histogram or summary of request durations for stable, so latency is not analysed. It is an error if `bound` is set and there are no classic buckets. Export the durations, or remove `bound`.',
  ),
  'scrape-forbidden': defineErrorRule(
    'forbidden',
    'RBAC permissions to find or scrape the pods are missing. Grant `list` on `pods` and `get` on `pods/proxy`, and for `scrape-router` also `get` on `services`.',
  ),
  'scrape-unreachable': defineErrorRule(
    'metrics-unreachable',
    'No pod was found, or none answered with metrics. Check the port and the path.',
  ),
  'scrape-partial': defineWarningRule(
    'metrics-unreachable',
    'Some pods cannot be scraped, and their requests are not analysed. Check their metrics endpoint.',
  ),
  'scrape-large-response': defineWarningRule(
    'metrics-unreachable',
    "The pods' metrics are too large to scrape all pods every second, so they are scraped in turn. A path with fewer metrics is faster.",
  ),
  'scrape-fallback': defineWarningRule(
    'metric-not-found',
    'The scraped pods do not export the metric, so it is read from Prometheus, which discovers new pods later. Check the port and the path if the pods should export it.',
  ),
  'scrape-proxy-permission': defineWarningRule(
    'metrics-unreachable',
    '`get` on `pods/proxy` allows every GET on every port of the pods in the namespace. Grant it to a dedicated identity, or run where pod addresses are reachable.',
  ),
  'scrape-copy-refused': defineWarningRule(
    'policy-mismatch',
    'A copy of a Service or monitor through which the canary would be scraped cannot be created. Raise the quota or grant the permission that the message names.',
  ),
} satisfies Record<string, FindingDefinition>;
