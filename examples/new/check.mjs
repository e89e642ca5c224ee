// Passes when it ends without an error.
import { readFileSync } from "node:fs";

const [file = ""] = process.argv.slice(2);
if (!readFileSync(file, "utf8").startsWith("Hello, "))
  throw new Error("The greeting does not say hello.");
