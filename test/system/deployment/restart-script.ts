/** Stops the node if it is running, and starts it. Arguments: folder, Node.js, program, name. */
export const restartScript = `
if [ -f "$1/$4.pid" ]; then
  old=$(cat "$1/$4.pid")
  kill "$old"
  while kill -0 "$old" 2>/dev/null; do sleep 0.05; done
fi
"$2" "$3" server --fleet "$1/fleet.yaml" --node "$4" >>"$1/$4.log" 2>&1 </dev/null &
echo $! >"$1/$4.pid"
`;
