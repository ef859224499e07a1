version: v2
managed:
  enabled: true
  override:
    - file_option: go_package
      value: meridian.invalid/meridian.git/packages/go/internal/pb
inputs:
  - directory: ../../protos
    types:
      - meridian.v1.Coordination.Execute
      - meridian.v1.Coordination.Watch
      - meridian.v1.Recipes
plugins:
  - local: [go, tool, protoc-gen-go]
    out: .
    include_imports: true
    opt: module=meridian.invalid/meridian.git/packages/go/internal/pb
  - local: [go, tool, protoc-gen-go-grpc]
    out: .
    opt: module=meridian.invalid/meridian.git/packages/go/internal/pb
