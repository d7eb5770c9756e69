      - name: Install Rust
        run: rustup show active-toolchain || rustup toolchain install
      - uses: actions/cache@v5
        with:
          # .cargo/config.toml names the build directory.
          path: |
            ~/.cargo/registry
            ~/.cargo/build/synod-labs
          key: labs-${{ runner.os }}-${{ hashFiles('Cargo.toml', 'rust-toolchain.toml', '.cargo/config.toml', '**/given/**') }}
      - name: Prepare the build
        run: |
          # Cargo builds a file again if it is newer than the cache, as all files of a new clone are.
          # An old date is safe for these files, because a change to one of them changes the key of the cache.
          find . -path '*/given/*' -exec touch -t 200109090000 {} +
          # A failed download ends the run here, so that no cache without a build is saved.
          cargo fetch --target host-tuple
