// Ten users ask for one page each second. https://grafana.com/docs/k6/latest/using-k6/
import http from "k6/http";
import { sleep } from "k6";

if (!/^https?:\/\/\S+$/.test(__ENV.TARGET || "")) {
  throw new Error(`k6/kustomization.yaml: TARGET is "${__ENV.TARGET || ""}"; write the URL of your application there`);
}

// By default a redirect counts as a success, although the page was never loaded.
http.setResponseCallback(http.expectedStatuses({ min: 200, max: 299 }));

export const options = {
  stages: [  // together shorter than the deadline in k6.yaml
    { duration: "30s", target: 10 },
    { duration: "2m", target: 10 },
  ],
  maxRedirects: 0,  // the load goes to TARGET, and to nobody else
  thresholds: {
    http_req_failed: [{ threshold: "rate<0.01", abortOnFail: true, delayAbortEval: "30s" }],
    http_req_duration: ["p(95)<500"],  // milliseconds
  },
};

export default function () {
  http.get(__ENV.TARGET);
  sleep(1);
}
