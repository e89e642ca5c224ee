// Writes a file and leaves it as an output.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { done, output, readPacket } from "mandate/agent";

const { objective, workspace } = await readPacket();
writeFileSync(join(workspace, "greeting.md"), `${objective}\n`);
output({ name: "greeting.md", path: "greeting.md" });
done("wrote the greeting");
