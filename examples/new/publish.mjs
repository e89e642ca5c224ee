// Proposes an action, waits for the decision, and goes by it.
import { done, fail, propose, readPacket } from "mandate/agent";

const { runId, artifacts } = await readPacket();
const [greeting] = artifacts;
if (greeting === undefined) throw new Error("There is no greeting to publish.");

const { outcome, reason } = await propose({
  title: "Publish the greeting",
  action: {
    kind: "deploy_publish_prevalidated_artifact",
    target: {
      registry: "directory:releases",
      name: "greeting",
      version: runId.replaceAll(":", "-"),
    },
    payload: { artifact: greeting.name, digest: greeting.digest },
  },
});
if (outcome === "completed") done("published the greeting");
else fail("NotPublished", reason ?? outcome);
