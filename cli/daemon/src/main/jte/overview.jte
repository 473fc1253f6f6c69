@import dev.quorate.Subcommand
@import dev.quorate.Text
@param Frame frame
@param java.util.List<OverviewRow> rows
@template.layout(frame = frame, content = @`
  <div class="row">
    <h1>Clusters</h1>
    @for(var verdict : HealthLabel.values())
      !{var count = rows.stream().filter(row -> row.verdict() == verdict).count();}
      @if(count > 0)
        @template.state(verdict.mark, count + " " + verdict.name().toLowerCase(java.util.Locale.ROOT))
      @endif
    @endfor
  </div>
  <section>
    @if(rows.isEmpty())
      <h2>No clusters yet</h2>
      <p>Back up the etcd that runs on this machine:</p>
      @template.command(Subcommand.CLUSTER_ADOPT.on("prod").with("--discover", "--store", "ADDRESS"))
      <p>Or create a cluster:</p>
      @template.command(Subcommand.CLUSTER_CREATE.on("dev").with("--local", 3))
    @else
      <table>
        <thead>
          <tr><th>Cluster</th><th>Status</th><th>Quorum</th><th>Version</th><th>Database</th><th>RPO</th><th>Recovery window</th><th>Last drill</th><th>Certificates</th><th>Snapshots, 30 days</th></tr>
        </thead>
        <tbody>
          @for(var row : rows)
            <tr>
              <td class="name"><a href="/clusters/${row.entry().name()}"><strong>${row.entry().name()}</strong></a></td>
              <td>@template.state(row.verdict().mark, row.verdict().name())</td>
              @if(row.entry().status().isPresent())
                @for(var fact : Fact.summary(row.entry().status().get()))
                  <td data-label="${fact.label()}">@template.value(fact)</td>
                @endfor
              @else
                <td colspan="7"></td>
              @endif
              <td class="double" data-label="Snapshots, 30 days">
                <a href="/clusters/${row.entry().name()}/recovery" aria-label="Recovery timeline"><svg class="strip">
                  @for(int i = 0; i < row.days().size(); i++)
                    !{var mark = Mark.of(row.days().get(i));}
                    <use href="#${mark.shape}" class="${mark.color}" x="${i * 6 + 2}" y="9"><title>${OverviewRow.describe(row.days().get(i))}</title></use>
                  @endfor
                </svg></a>
                <small>${row.backups()}</small>
              </td>
            </tr>
            @if(!row.causes().isEmpty())
              <tr class="cause"><td></td><td class="wide ${row.verdict().mark.color}" colspan="9">@for(var cause : row.causes())<p>${Text.shortened(cause, 200)}</p>@endfor</td></tr>
            @endif
          @endfor
        </tbody>
      </table>
      <div class="legend">
        <span class="end">Snapshots per day:</span>
        @template.legend(Mark.DAY_OK, "all succeeded")
        @template.legend(Mark.DAY_MIXED, "warnings or failures")
        @template.legend(Mark.DAY_FAILED, "all failed")
        @template.legend(Mark.DAY_EMPTY, "none")
      </div>
    @endif
  </section>
`)
