import { defineErrorRule, defineNoteRule, defineWarningRule, type FindingDefinition } from './rule.ts';

const defineConfigError = (summary: string): FindingDefinition => defineErrorRule('invalid-config', summary);
const defineConfigWarning = (summary: string): FindingDefinition => defineWarningRule('invalid-config', summary);
const defineConfigNote = (summary: string): FindingDefinition => defineNoteRule('invalid-config', summary);

export const CONFIG_CATALOG = {
  // The following rules check the inputs and the config file.
  'unknown-input': defineConfigError(
    'A key under `with:` is not an input of this action. Use the suggested name, or remove the key.',
  ),
  'input-ignored': defineConfigWarning(
    'An `INPUT_*` variable matches no input, and is ignored. Fix the name if it is under `with:`.',
  ),
  'missing-input': defineConfigError(
    'A required input is neither in the workflow nor in the config file. Add it to one of them.',
  ),
  'invalid-input': defineConfigError('An input has an invalid value. The message gives the expected format.'),
  'unknown-value': defineConfigError("An input's value is not one of its choices. Use one from the list."),
  'invalid-type': defineConfigError(
    'A value has the wrong type, or a required key is missing. The message gives the expected form.',
  ),
  'invalid-duration': defineConfigError(
    'A duration is malformed or out of range. Write it with a unit, such as `30s` or `5m`.',
  ),
  'invalid-name': defineConfigError('A name is not valid for its Kubernetes kind. Give the name of one object.'),
  'conflicting-inputs': defineConfigError('Two inputs conflict. Change or remove the one that the message names.'),
  'invalid-yaml': defineConfigError(
    'The config file, a manifest or an input is not valid YAML, or exceeds a limit. Fix it at the reported position.',
  ),
  'invalid-config-file': defineConfigError(
    'The config file cannot be read, or is not a map of inputs. Check `config` and the checkout step.',
  ),
  'invalid-config-key': defineConfigError(
    'A key is unknown, or is only accepted as an input. Fix the name, or move the key to the workflow.',
  ),
  'config-key-fixed': defineConfigError(
    'The config file sets a key that `config-keys` does not list. Remove it from the file.',
  ),
  'config-file-shadowed': defineConfigWarning(
    'Both default config files exist, and only the first is read. Remove one.',
  ),
  'invalid-environment': defineConfigError(
    '`environments` is malformed, or lacks the requested `environment`. Make it a map by name.',
  ),
  'invalid-service': defineConfigError(
    '`services` in the config file is malformed, or lacks the requested `deployment`. Make it a map by Deployment name.',
  ),
  'environment-not-chosen': defineConfigWarning(
    'The config file has `environments`, but none applies. Set `environment`.',
  ),
  'environment-name-unexpanded': defineConfigNote(
    '`environment` contains a variable that nothing expanded. Use a workflow expression.',
  ),
  'page-folder-suspect': defineConfigNote(
    '`page` looks like a file, a boolean or an unexpanded variable. Give a folder, such as `site`.',
  ),
  'input-owned-by-controller': defineConfigError(
    'Argo Rollouts or Flagger releases the workload, and would ignore this input. Remove it.',
  ),
  'migrate-source-not-found': defineConfigError(
    '`command: migrate` found nothing to convert. Point `from` at YAML files, or at `cluster`.',
  ),
  // The following rules check the inputs that define the new version, such as `image` and `manifest`.
  'unsupported-workload-kind': defineConfigError(
    '`deployment` names a kind that cannot be released. The message gives the alternative.',
  ),
  'deployment-looks-like-file': defineConfigWarning('`deployment` looks like a file name. Pass files as `manifest`.'),
  'invalid-image': defineConfigError(
    '`image` is not a valid image reference, or is ambiguous. Write `image` or `container=image` on each line.',
  ),
  'image-name-suspect': defineConfigWarning(
    'An image reference is valid, but probably a mistake. Check the step that produces it.',
  ),
  'image-tag-truncated': defineConfigWarning(
    'An image tag ends in a separator. Check whether a variable in it is empty.',
  ),
  'image-several-tags': defineConfigWarning(
    '`image` lists several tags of one image, and one is released. Give only the tag to release.',
  ),
  'image-same-name': defineConfigNote(
    'Images share a name but differ in repository and version. Write `container=image` to choose.',
  ),
  'rollback-ignores-version': defineConfigWarning(
    '`command: rollback` ignores `image` and `manifest` in the config file. Use `run` to release them.',
  ),
  'invalid-manifest': defineConfigError(
    '`manifest` cannot be read, or its Deployment is invalid. Fix it at the reported position.',
  ),
  'manifest-deployment-not-found': defineConfigError(
    '`manifest` lacks the Deployment, or has it twice. Check `deployment` and `namespace`.',
  ),
  'manifest-env-placeholder': defineConfigWarning(
    'An environment variable holds an unexpanded placeholder. Render the manifest in an earlier step.',
  ),
  'manifest-args-placeholder': defineConfigNote(
    "A container's arguments hold a shell variable, which Kubernetes does not expand. Write `$(NAME)`.",
  ),
  'manifest-env-reference': defineConfigNote(
    '`$(NAME)` refers to a variable that is defined later or not at all. Define it first.',
  ),
  // The following rules check the inputs for steps and traffic routing.
  'invalid-steps': defineConfigError(
    '`weights`, `steps` or `strategy` is invalid. Use increasing percentages up to 100.',
  ),
  'weights-look-like-ratios': defineConfigNote(
    'No weight is above 1, as if they were ratios. Write percentages: `10`, not `0.1`.',
  ),
  'interval-short': defineConfigWarning('A step is too short to collect many samples. Use `10s` or more.'),
  'approval-exceeds-timeout': defineConfigWarning(
    '`timeout` ends the rollout before `approval-timeout` expires. Raise `timeout`.',
  ),
  'invalid-route': defineConfigError(
    '`route` is malformed or names an unsupported kind. Write `kind/name`, or leave it out for discovery.',
  ),
  'invalid-traffic-match': defineConfigError(
    'The header or cookie that selects requests for the canary is invalid. The message gives the form.',
  ),
  'header-sent-by-clients': defineConfigWarning(
    'Clients send the matched header automatically. Use a dedicated one, such as `x-canary`.',
  ),
  'invalid-mirror': defineConfigError('`mirror` is invalid. The message gives the expected form.'),
  'invalid-check': defineConfigError(
    'An item of `checks`, or the Job that it names, is invalid. Fix it at the reported position.',
  ),
  'job-placeholder-unknown': defineConfigWarning(
    "A check's Job has an unknown placeholder. Use a supported one, or the literal value.",
  ),
  'invalid-watchdog': defineConfigError(
    'The `watchdog-*` inputs are incomplete or invalid. The message names the one to fix.',
  ),
  'invalid-notifier': defineConfigError(
    'A notification input is invalid, or lacks another that it needs. The message names the one to fix.',
  ),
  'notifier-secret-missing': defineConfigWarning(
    'A notification input has no effect, because its secret is empty. Check that the secret exists.',
  ),
  // The following rules check the inputs for metrics providers.
  'invalid-provider': defineConfigError(
    "A metrics provider's address, headers or authentication are invalid. The message gives the expected form.",
  ),
  'metrics-provider-missing': defineConfigError('A metric has no provider. Set `prometheus`, `scrape` or `store`.'),
  'credentials-in-config-file': defineConfigError(
    'A URL in the config file holds credentials. Rotate them, and pass them as an input from a secret.',
  ),
  'credentials-over-http': defineConfigWarning('Credentials are sent over plain HTTP. Use `https://`.'),
  'credentials-to-file-address': defineConfigError(
    '`prometheus-headers` would go to an address in the config file, which a pull request can change. Set `prometheus` in the workflow.',
  ),
  'headers-suspect': defineConfigWarning(
    'A header value looks like a placeholder, or is in quotes. It is sent as written. Write `Name: value`.',
  ),
  'provider-auth-missing': defineConfigWarning(
    'The URL belongs to a managed service that needs authentication. Add the input that the message names.',
  ),
  'provider-auth-other-cloud': defineConfigWarning(
    'The authentication and the URL are for different clouds. Change one of them.',
  ),
  'scrape-unused': defineConfigWarning(
    'No metric reads counters or histograms from pods. Add one, or remove the input.',
  ),
  'store-unused': defineConfigWarning('No metric uses `store`. Add one, or remove the input.'),
  'web-unused': defineConfigWarning('No metric has a `url` under `web`. Add one, or remove the input.'),
  // The following rules check the metrics and their queries.
  'metrics-not-configured': defineConfigWarning(
    'No source of request counts was found, so only the pods can trigger a rollback. Set `prometheus`, or write an access log to stdout.',
  ),
  'prometheus-not-read': defineConfigWarning(
    'Prometheus did not answer, and no listed metric needs it. The release goes on with the other sources. Check `prometheus` and its credentials.',
  ),
  'invalid-metric': defineConfigError(
    'An item of `metrics`, its query or its `store` is invalid. Fix it at the reported position.',
  ),
  'invalid-analysis': defineConfigError(
    'An input of the canary analysis is out of range. The message gives the range.',
  ),
  'analysis-dry-run': defineConfigWarning(
    'With `mode: dry-run`, no metric triggers a rollback. Remove it once you trust the metrics.',
  ),
  'metric-interval-too-long': defineConfigWarning(
    'A metric is measured less often than a step lasts. Measure more often, or lengthen the step.',
  ),
  'threshold-unreachable': defineConfigError(
    'The query cannot cross its threshold, so every version would pass. Check the unit and direction.',
  ),
  'threshold-unit-guessed': defineConfigWarning(
    'A threshold was converted to a unit that was guessed from the query. Set `unit`.',
  ),
  'threshold-unit-conflict': defineConfigWarning(
    '`unit` contradicts the query. Correct it, or write the threshold as a plain number.',
  ),
  'metric-compares-with-itself': defineConfigError(
    'A comparison reads the same data for canary and stable. Select by `{{pods}}` or `{{deployment}}`.',
  ),
  'query-same-for-both-versions': defineConfigWarning(
    "Counters, or a vendor's query, have no placeholder for the version. Select by `{{pods}}` or `{{deployment}}`.",
  ),
  'query-selects-by-app-name': defineConfigError(
    'The pod names in a query match only stable. Select by `{{pods}}`. A recognised query is corrected, with a warning.',
  ),
  'query-ratio-without-sum': defineConfigWarning(
    'A ratio lacks `sum`, so it would divide each series by itself. Both sides are summed instead. Paste the corrected query.',
  ),
  'query-version-suffix': defineConfigWarning(
    'A placeholder is followed by `-primary` or `-canary`. Remove the suffix: the query runs once per version.',
  ),
  'query-unexpanded-variable': defineConfigError(
    'A matcher holds a Grafana or shell variable. Use a placeholder, such as `{{namespace}}`.',
  ),
  'query-regex-as-literal': defineConfigWarning(
    'A matcher uses `=` or `!=` with a regular expression. Use `=~` or `!~`.',
  ),
  'query-offset-before-pods': defineConfigNote(
    "`offset` reads a time before the canary's pods existed. Compare with stable by `max-increase`.",
  ),
  'quantile-without-le': defineConfigError(
    'An aggregation drops `le`, so `histogram_quantile` returns nothing. Write `sum by (le) (…)`.',
  ),
  'histogram-not-buckets': defineConfigWarning(
    '`histogram` names a series that does not end in `_bucket`. Name the bucket series.',
  ),
  'requests-counts-buckets': defineConfigWarning(
    "`requests` counts each request once per bucket. Use the histogram's `_count`.",
  ),
  'vendor-query-is-promql': defineConfigWarning(
    "A query for `store` looks like PromQL. Use the vendor's language, or mark the metric as PromQL.",
  ),
  'vendor-query-placeholder': defineConfigWarning(
    "A placeholder is quoted or matched wrongly for the vendor's language. Follow the message's example.",
  ),
  'vendor-query-suspect': defineConfigNote(
    'A query for `store` is valid, but probably does not measure what is intended. The message gives the fix.',
  ),
  'endpoint-window-as-total': defineConfigError(
    '`requests` and `failures` must be totals, but the URL has `{{window}}`. Use `query` for a windowed value.',
  ),
  'endpoint-per-pod-totals': defineConfigWarning(
    "A metric's URL reaches one pod at a time, so each pod must report the total. Use `scrape` for per-pod counters.",
  ),
} satisfies Record<string, FindingDefinition>;
