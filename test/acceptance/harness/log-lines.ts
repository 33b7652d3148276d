// Patterns for the log lines that tests wait for with `said` and `onFirstMatchingLine`. If a line is reworded, update
// its pattern here.

export const ANALYSING_STABLE = /Stable is updated\. Analysing it/;
export const ARGO_CD_REVERTED = /changed by Argo CD/;
export const AT_WEIGHT_0 = /Canary weight is 0%/;
export const AT_WEIGHT_100 = /Canary weight is 100%/;
export const AT_WEIGHT_25 = /Canary weight is 25%/;
export const AT_WEIGHT_50 = /Canary weight is 50%/;
export const AWAITING_APPROVAL = /Waiting for approval by/;
export const AWAITING_HUBOT_OR_MONA = /Waiting for approval by hubot, mona/;
export const AWAITING_LOCK = /Waiting up to \d+s for another rollout/;
export const AWAITING_STABLE = /Waiting for stable to roll out/;
export const MATCH_STEP_OVER = /The `match` step is over/;
export const PAST_POINT_OF_NO_RETURN = /Automatic rollback is no longer available/;
export const CONTROLLER_AT_WEIGHT_20 = /is at 20%/;
export const DEPLOYMENT_DELETED = /was deleted/;
export const FOLLOWING_CONTROLLER = /Following/;
export const CLUSTER_BLAMED = /The cluster kept the pods from running/;
export const HOLDING_TRICKLE = /Holding this trickle/;
export const HOLDING_WEIGHT = /Holding for/;
export const HOLDING_50_S = /Holding for 50s/;
export const JOB_RUNNING = /The Job k8s\/smoke.yaml is running/;
export const NO_STABLE_PODS = /no longer selects any stable pod/;
export const PAUSE_REQUESTED = /Received `pause`/;
export const POD_PROGRESS = /pods? (updated|ready)/;
export const REFUSED_ANONYMOUS = /Rejected `\w+` .*anonymous sender/;
export const REFUSED_OTHER_RELEASE = /the command is for another release/;
export const REFUSED_OTHER_ROLLOUT = /Rejected `\w+` .*is for rollout 0000aaaa/;
export const RESUME_REQUESTED = /Received `resume`/;
export const RETRY_SCHEDULED = /retrying at/;
export const ROUTE_MISSING = /does not exist/;
export const SECOND_SMOKE_TEST_RUNNING = /smoke-test\.yml is running: .*\/9001/;
export const SECOND_WORKFLOW_RUNNING = /t\.yml is running: .*\/9001/;
export const SETTING_WEIGHT_20 = /Setting canary weight to 20%/;
export const SETTING_WEIGHT_50 = /Setting canary weight to 50%/;
export const STEPS_PASSED = /All steps passed/;
export const UPDATING_IN_PLACE = /Updating stable Deployment checkout in place/;
